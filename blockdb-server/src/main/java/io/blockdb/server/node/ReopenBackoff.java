package io.blockdb.server.node;

/**
 * The exponential backoff between attempts to reopen a database: no delay at first, then 250 ms, doubling up to 30
 * seconds.
 *
 * <p>Threading: not thread-safe.
 */
final class ReopenBackoff {
    private static final long FIRST_MILLIS = 250;
    private static final long LAST_MILLIS = 30_000;

    private long nextMillis;

    /** Returns the delay in milliseconds before the next attempt, and increases the delay after it. */
    long next() {
        long now = nextMillis;
        nextMillis = Math.min(LAST_MILLIS, Math.max(FIRST_MILLIS, 2 * now));
        return now;
    }

    /** Resets the delay to zero, after an attempt has succeeded. */
    void reset() {
        nextMillis = 0;
    }
}
