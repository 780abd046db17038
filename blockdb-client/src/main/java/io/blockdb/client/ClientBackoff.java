package io.blockdb.client;

import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.Transport;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long to wait before the next attempt, and whether there is one. The pause doubles each time, up to
 * {@link #LONGEST}. Half of it is random, so that clients which failed together do not return together. It is never
 * shorter than the server asks for.
 *
 * <p>Threading: one thread at a time.
 */
final class ClientBackoff implements Transport.RetryPolicy {
    static final Duration FIRST = Duration.ofMillis(50);
    static final Duration LONGEST = Duration.ofSeconds(2);

    private final ClientClock timing;
    private final Duration patience;
    private long begin;
    private Duration next = FIRST;

    /** @param patience no attempt starts later than this after now */
    ClientBackoff(ClientClock timing, Duration patience) {
        this.timing = timing;
        this.patience = patience;
        this.begin = timing.nanoTime();
    }

    /** Starts again with the shortest pause, after a success. */
    void reset() {
        begin = timing.nanoTime();
        next = FIRST;
    }

    /** How long to wait; null if it is time to give up. */
    @Nullable
    Duration next(@Nullable Duration atLeast) {
        Duration pause = Duration.ofNanos((long) (next.toNanos() * (0.5 + timing.jitter() / 2)));
        next = next.multipliedBy(2).compareTo(LONGEST) > 0 ? LONGEST : next.multipliedBy(2);
        if (atLeast != null && atLeast.compareTo(pause) > 0) {
            pause = atLeast;
        }
        Duration passed = Duration.ofNanos(timing.nanoTime() - begin);
        return passed.plus(pause).compareTo(patience) > 0 ? null : pause;
    }

    @Override
    public @Nullable Duration pauseAfter(CallException failure) {
        return next(failure.retryAfter());
    }
}
