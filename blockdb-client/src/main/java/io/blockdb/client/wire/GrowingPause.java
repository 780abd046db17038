package io.blockdb.client.wire;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The pause before the next attempt. It doubles each time, up to two seconds. Half of it is random, so that clients
 * which failed together do not return together. It is never shorter than the server asks for.
 *
 * <p>Threading: one thread at a time.
 */
public final class GrowingPause {
    private static final long FIRST_NANOS = 50_000_000;
    private static final long LONGEST_NANOS = 2_000_000_000;

    private long nanos = FIRST_NANOS;

    /** Starts again with the shortest pause, after a success. */
    public void reset() {
        nanos = FIRST_NANOS;
    }

    /**
     * Returns how long to wait now.
     *
     * @param atLeast what the server asked for
     * @param jitter a random number from 0 to 1
     */
    public Duration next(@Nullable Duration atLeast, double jitter) {
        Duration pause = Duration.ofNanos((long) (nanos * (0.5 + jitter / 2)));
        nanos = Math.min(2 * nanos, LONGEST_NANOS);
        return atLeast != null && atLeast.compareTo(pause) > 0 ? atLeast : pause;
    }
}
