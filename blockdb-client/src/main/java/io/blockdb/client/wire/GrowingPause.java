package io.blockdb.client.wire;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Exponential backoff with jitter. The base pause starts at 50 ms, and doubles up to two seconds. The actual pause is a
 * random 50 to 100 % of it, so that clients which failed together do not retry together. It is never shorter than the
 * server's {@code Retry-After}.
 *
 * <p>Not thread-safe.
 */
public final class GrowingPause {
    private static final long FIRST_NANOS = 50_000_000;
    private static final long LONGEST_NANOS = 2_000_000_000;

    private long nanos = FIRST_NANOS;

    /** Resets the backoff to its shortest pause. */
    public void reset() {
        nanos = FIRST_NANOS;
    }

    /**
     * Returns the pause before the next attempt, and doubles the base for the one after.
     *
     * @param atLeast the server's {@code Retry-After}, or null if it sent none
     * @param jitter a random number from 0 to 1
     */
    public Duration next(@Nullable Duration atLeast, double jitter) {
        Duration pause = Duration.ofNanos((long) (nanos * (0.5 + jitter / 2)));
        nanos = Math.min(2 * nanos, LONGEST_NANOS);
        return atLeast != null && atLeast.compareTo(pause) > 0 ? atLeast : pause;
    }
}
