package io.blockdb.service;

import java.time.Duration;

/**
 * A time limit for a long-running read, enforced cooperatively: the read calls {@link #run} regularly, which throws
 * once the time is up.
 *
 * <p>Threading: thread-safe.
 */
public final class Deadline implements Runnable {
    private final long startNanos = System.nanoTime();
    private final Duration timeout;

    /** Creates a deadline that expires after {@code timeout}, counted from now. */
    public Deadline(Duration timeout) {
        this.timeout = timeout;
    }

    /** Returns whether the deadline has passed. */
    public boolean isOver() {
        return System.nanoTime() - startNanos > timeout.toNanos();
    }

    /**
     * Checks that the deadline has not passed.
     *
     * @throws StoreException with {@link ErrorCode#DEADLINE} if it has
     */
    @Override
    public void run() {
        if (isOver()) {
            throw new StoreException(
                    ErrorCode.DEADLINE, "this takes longer than " + timeout.toMillis() + " ms: ask for less at once");
        }
    }
}
