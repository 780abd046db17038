package io.blockdb.server.net;

import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits concurrent requests, in total and per client address. It also limits each address's change streams, and how
 * many requests may build a response of unknown size at once.
 *
 * <p>Threading: thread-safe.
 */
public final class RequestLimits {
    /**
     * The heap memory that building one receipt, block or search page can need. The heap size divided by this gives the
     * number of permits for {@link #awaitTurn}.
     */
    private static final long BYTES_PER_PERMIT = 128 << 20;

    private static final int PERMIT_WAIT_SECONDS = 5;

    private final Semaphore largeResponsePermits =
            new Semaphore((int) Math.max(2, Runtime.getRuntime().maxMemory() / BYTES_PER_PERMIT));
    private final int requestsMax;
    private final Semaphore requestPermits;
    private final PerAddressLimiter requests;
    private final PerAddressLimiter watchers;

    public RequestLimits(ServerConfig config) {
        this.requestsMax = config.get(LimitSettings.REQUESTS_IN_FLIGHT);
        this.requestPermits = new Semaphore(requestsMax);
        this.requests = new PerAddressLimiter(config.get(LimitSettings.REQUESTS_PER_ADDRESS));
        this.watchers = new PerAddressLimiter(config.get(LimitSettings.WATCHERS_PER_ADDRESS));
    }

    /**
     * Acquires the permits for one request, without waiting. Returns a task that releases them, which must be run
     * exactly once.
     *
     * @throws StoreException if the address or the server is at its limit
     */
    public Runnable begin(String address) {
        if (!requests.take(address)) {
            throw new StoreException(
                    ErrorCode.BUSY,
                    "this address already has " + requests.limit() + " requests in progress, the maximum");
        }
        if (!requestPermits.tryAcquire()) {
            requests.release(address);
            throw new StoreException(
                    ErrorCode.UNAVAILABLE,
                    "the server already has " + requestsMax + " requests in progress, the maximum");
        }
        return () -> {
            requestPermits.release();
            requests.release(address);
        };
    }

    /**
     * Acquires a permit for one change stream of a client address, or throws if the address is at its limit. Returns a
     * task that releases the permit. Change streams are counted separately from requests.
     */
    public Runnable beginWatch(String address) {
        if (!watchers.take(address)) {
            throw new StoreException(
                    ErrorCode.BUSY,
                    "this address already has " + watchers.limit()
                            + " change streams, the maximum (limits.watchers_per_address)");
        }
        return () -> watchers.release(address);
    }

    /**
     * Waits for one of the few permits to build a response of unknown size, which is usually small but can be large.
     * Returns a task that releases the permit, which must be run exactly once.
     *
     * @throws StoreException if no permit becomes free within five seconds
     */
    public Runnable awaitTurn() {
        try {
            if (largeResponsePermits.tryAcquire(PERMIT_WAIT_SECONDS, TimeUnit.SECONDS)) {
                return largeResponsePermits::release;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new StoreException(
                ErrorCode.BUSY, "other requests are using the memory for reads: repeat the request later");
    }

    int inFlight() {
        return requestsMax - requestPermits.availablePermits();
    }
}
