package io.blockdb.client;

import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.GrowingPause;
import io.blockdb.client.wire.Transport;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The Java client's retry policy: exponential backoff with jitter, until a time limit is reached.
 *
 * <p>Not thread-safe.
 */
final class ClientBackoff implements Transport.RetryPolicy {
    private final GrowingPause pauses = new GrowingPause();
    private final ClientClock timing;
    private final Duration retryFor;
    private long startNanos;

    /**
     * Creates a policy whose time limit starts now.
     *
     * @param retryFor the time limit, after which no retry begins
     */
    ClientBackoff(ClientClock timing, Duration retryFor) {
        this.timing = timing;
        this.retryFor = retryFor;
        this.startNanos = timing.nanoTime();
    }

    /** Restarts the time limit, and resets the backoff to its shortest pause. */
    void reset() {
        startNanos = timing.nanoTime();
        pauses.reset();
    }

    /**
     * Returns the pause before the next attempt, or null if that attempt would begin after the time limit.
     *
     * @param atLeast the server's {@code Retry-After}, or null if it sent none
     */
    @Nullable
    Duration next(@Nullable Duration atLeast) {
        Duration pause = pauses.next(atLeast, timing.jitter());
        Duration elapsed = Duration.ofNanos(timing.nanoTime() - startNanos);
        return elapsed.plus(pause).compareTo(retryFor) > 0 ? null : pause;
    }

    @Override
    public @Nullable Duration pauseAfter(CallException failure) {
        return next(failure.retryAfter());
    }
}
