package io.blockdb.raft.writes;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays a member's next group until the writers of the last one are back. Writers that wait for each answer would
 * otherwise form two groups that take turns, and each write would take two rounds of Raft.
 *
 * <p>A group waits at most as long as the last round took, and only if the writers have mostly been back by then. A
 * single writer never waits, because its own batch is the one that is expected.
 *
 * <p>Threading: any thread. One at a time calls {@link #await}.
 */
final class GroupLinger {
    static final long NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

    private static final int SCORE_MAX = 8;

    private final LongSupplier nanoTime;
    private volatile @Nullable Thread waiter;

    // This object's lock guards the rest.

    /** How many batches must still arrive to replace those of the last group. */
    private int missing;

    private long deadline;

    /** Rises with each group that was replaced in time, and falls with each other one. */
    private int score;

    GroupLinger(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** The writers of a group get their answers next. */
    synchronized void answering(int batches, long roundNanos) {
        if (missing > 0) {
            score = Math.max(0, score - 1);
        }
        missing = batches;
        deadline = nanoTime.getAsLong() + Math.min(roundNanos, NANOS_MAX);
    }

    synchronized void batchArrived() {
        if (missing > 0 && nanoTime.getAsLong() - deadline < 0 && --missing == 0) {
            score = Math.min(SCORE_MAX, score + 1);
            LockSupport.unpark(waiter);
        }
    }

    /** How long the next group still waits, unless its batches arrive sooner. */
    synchronized long nanosLeft() {
        return missing > 0 && score >= SCORE_MAX / 2 ? Math.max(0, deadline - nanoTime.getAsLong()) : 0;
    }

    void await() {
        waiter = Thread.currentThread();
        for (long left; (left = nanosLeft()) > 0 && !Thread.currentThread().isInterrupted(); ) {
            LockSupport.parkNanos(this, left);
        }
        waiter = null;
    }
}
