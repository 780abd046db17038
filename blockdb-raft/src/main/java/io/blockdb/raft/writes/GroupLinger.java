package io.blockdb.raft.writes;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays a member's next group commit until the writers of the previous group have sent their next batches. Otherwise
 * synchronous writers would split into two alternating groups, and each write would take two Raft rounds.
 *
 * <p>The delay is at most the duration of the previous round, capped at {@link #NANOS_MAX}. It applies only if recent
 * writers have mostly sent their next batch within that time. A single writer never waits, because its own next batch
 * is the only one expected.
 *
 * <p>Threading: thread-safe, but only one thread at a time may call {@link #await}.
 */
final class GroupLinger {
    static final long NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

    private static final int SCORE_MAX = 8;

    private final LongSupplier nanoTime;
    private volatile @Nullable Thread waiter;

    // The following fields are guarded by this object's monitor.

    /** How many more batches must arrive before the next group is as large as the previous one. */
    private int awaitedBatches;

    private long deadline;

    /**
     * A saturating counter that predicts whether lingering pays off. It rises when all awaited batches arrive in time,
     * and falls when they do not.
     */
    private int score;

    GroupLinger(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Records that a group is about to be acknowledged, and starts the period in which its writers are expected back.
     *
     * @param batches how many new batches to wait for; 0 disables the wait
     * @param roundNanos how long the group's Raft round took
     */
    synchronized void answering(int batches, long roundNanos) {
        if (awaitedBatches > 0) {
            score = Math.max(0, score - 1);
        }
        awaitedBatches = batches;
        deadline = nanoTime.getAsLong() + Math.min(roundNanos, NANOS_MAX);
    }

    synchronized void batchArrived() {
        if (awaitedBatches > 0 && nanoTime.getAsLong() - deadline < 0 && --awaitedBatches == 0) {
            score = Math.min(SCORE_MAX, score + 1);
            LockSupport.unpark(waiter);
        }
    }

    /** Returns how much longer the next group waits at most, or 0 if it should be proposed now. */
    synchronized long nanosLeft() {
        return awaitedBatches > 0 && score >= SCORE_MAX / 2 ? Math.max(0, deadline - nanoTime.getAsLong()) : 0;
    }

    void await() {
        waiter = Thread.currentThread();
        for (long remainingNanos;
                (remainingNanos = nanosLeft()) > 0 && !Thread.currentThread().isInterrupted(); ) {
            LockSupport.parkNanos(this, remainingNanos);
        }
        waiter = null;
    }
}
