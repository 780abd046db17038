package io.blockdb.service;

import java.time.Duration;

/**
 * Ends work that has used up its time. The work calls {@link #run} regularly.
 *
 * <p>Threading: any thread.
 */
public final class Deadline implements Runnable {
    private final long begun = System.nanoTime();
    private final Duration allowed;

    /** A deadline that counts from now. */
    public Deadline(Duration allowed) {
        this.allowed = allowed;
    }

    /** Whether the time is used up. */
    public boolean isOver() {
        return System.nanoTime() - begun > allowed.toNanos();
    }

    /** @throws StoreException with {@link ErrorCode#DEADLINE} if the time is used up */
    @Override
    public void run() {
        if (isOver()) {
            throw new StoreException(
                    ErrorCode.DEADLINE, "this takes longer than " + allowed.toMillis() + " ms: ask for less at once");
        }
    }
}
