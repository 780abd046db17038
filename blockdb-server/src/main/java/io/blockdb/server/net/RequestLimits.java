package io.blockdb.server.net;

import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits the requests in progress: in all, and for each address.
 *
 * <p>Threading: any thread.
 */
public final class RequestLimits {
    /** Heap memory that building a receipt, a block or a page of a search can take. */
    private static final long BYTES_OF_A_TURN = 128 << 20;

    private static final int TURN_WAIT_SECONDS = 5;

    private final Semaphore turns =
            new Semaphore((int) Math.max(2, Runtime.getRuntime().maxMemory() / BYTES_OF_A_TURN));
    private final int most;
    private final Semaphore places;
    private final PerAddressLimiter requests;
    private final PerAddressLimiter watchers;

    /** No requests so far. */
    public RequestLimits(ServerConfig config) {
        this.most = config.get(LimitSettings.REQUESTS_IN_FLIGHT);
        this.places = new Semaphore(most);
        this.requests = new PerAddressLimiter(config.get(LimitSettings.REQUESTS_PER_ADDRESS));
        this.watchers = new PerAddressLimiter(config.get(LimitSettings.WATCHERS_PER_ADDRESS));
    }

    /**
     * Counts a request. Run the result once, when the request has ended.
     *
     * @throws StoreException if there are too many
     */
    public Runnable begin(String address) {
        if (!requests.take(address)) {
            throw new StoreException(
                    ErrorCode.BUSY,
                    "this address already has " + requests.limit() + " requests in progress, the maximum");
        }
        if (!places.tryAcquire()) {
            requests.release(address);
            throw new StoreException(
                    ErrorCode.UNAVAILABLE, "the server already has " + most + " requests in progress, the maximum");
        }
        return () -> {
            places.release();
            requests.release(address);
        };
    }

    /** As {@link #begin}, for a live feed. It does not count as a request. */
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
     * Waits until a request may build an answer that can be large, but is mostly small. Run the result once,
     * afterwards.
     *
     * @throws StoreException if that takes too long
     */
    public Runnable awaitTurn() {
        try {
            if (turns.tryAcquire(TURN_WAIT_SECONDS, TimeUnit.SECONDS)) {
                return turns::release;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new StoreException(
                ErrorCode.BUSY, "other requests are using the memory for reads: repeat the request later");
    }

    int inFlight() {
        return most - places.availablePermits();
    }
}
