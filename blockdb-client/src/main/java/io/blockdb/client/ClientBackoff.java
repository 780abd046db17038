package io.blockdb.client;

import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.GrowingPause;
import io.blockdb.client.wire.Transport;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long to wait before the next attempt, and whether there is one.
 *
 * <p>Threading: one thread at a time.
 */
final class ClientBackoff implements Transport.RetryPolicy {
    private final GrowingPause pauses = new GrowingPause();
    private final ClientClock timing;
    private final Duration patience;
    private long begin;

    /** @param patience no attempt starts later than this after now */
    ClientBackoff(ClientClock timing, Duration patience) {
        this.timing = timing;
        this.patience = patience;
        this.begin = timing.nanoTime();
    }

    /** Starts again with the shortest pause, after a success. */
    void reset() {
        begin = timing.nanoTime();
        pauses.reset();
    }

    /** How long to wait; null if it is time to give up. */
    @Nullable
    Duration next(@Nullable Duration atLeast) {
        Duration pause = pauses.next(atLeast, timing.jitter());
        Duration passed = Duration.ofNanos(timing.nanoTime() - begin);
        return passed.plus(pause).compareTo(patience) > 0 ? null : pause;
    }

    @Override
    public @Nullable Duration pauseAfter(CallException failure) {
        return next(failure.retryAfter());
    }
}
