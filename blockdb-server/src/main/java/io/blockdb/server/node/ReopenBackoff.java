package io.blockdb.server.node;

/**
 * Computes the pause before the next attempt: none at first, then longer each time.
 *
 * <p>Threading: one thread at a time.
 */
final class ReopenBackoff {
    private static final long FIRST_MILLIS = 250;
    private static final long LAST_MILLIS = 30_000;

    private long nextMillis;

    /** The pause in milliseconds before this attempt. The next one is longer. */
    long next() {
        long now = nextMillis;
        nextMillis = Math.min(LAST_MILLIS, Math.max(FIRST_MILLIS, 2 * now));
        return now;
    }

    /** Starts again without a pause, after an attempt has succeeded. */
    void reset() {
        nextMillis = 0;
    }
}
