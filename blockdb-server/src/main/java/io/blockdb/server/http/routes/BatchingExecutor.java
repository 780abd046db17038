package io.blockdb.server.http.routes;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Runs tasks serially, in batches, in the manner of group commit. It suits work in which the first task of a batch does
 * the expensive part for the others, such as signing a checkpoint.
 *
 * <p>Callers that submit in a loop tend to split into two alternating groups, each of which pays for the expensive
 * part. To merge the groups, a new batch waits until the queue is as long as the longest queue during the previous
 * batch. The wait ends at the latest when as much time has passed since the previous batch as that batch took. A caller
 * that is always alone never waits.
 *
 * <p>Threading: thread-safe. This object's monitor guards all mutable fields.
 */
final class BatchingExecutor implements Executor {
    private final Executor serial;
    private final long waitNanosMax;
    private final LongSupplier nanoTime;

    private int queued;
    private int longestQueue;
    private int leftInBatch;
    private long batchBegan;
    private long deadline;

    /**
     * Creates an executor that delegates to {@code serial}.
     *
     * @param serial runs one task at a time, in order
     * @param waitMax the upper limit on how long a batch lingers
     */
    BatchingExecutor(Executor serial, Duration waitMax, LongSupplier nanoTime) {
        this.serial = serial;
        this.waitNanosMax = waitMax.toNanos();
        this.nanoTime = nanoTime;
    }

    @Override
    public void execute(Runnable task) {
        enqueue();
        serial.execute(() -> {
            begin();
            try {
                task.run();
            } finally {
                end();
            }
        });
    }

    private synchronized void enqueue() {
        if (++queued >= longestQueue) {
            longestQueue = queued;
            notifyAll();
        }
    }

    private synchronized void begin() {
        if (leftInBatch == 0) {
            awaitBatch();
            leftInBatch = queued;
            longestQueue = queued;
            batchBegan = nanoTime.getAsLong();
        }
        queued--;
    }

    private synchronized void awaitBatch() {
        try {
            for (long remainingNanos;
                    queued < longestQueue && (remainingNanos = deadline - nanoTime.getAsLong()) > 0; ) {
                TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void end() {
        if (--leftInBatch == 0) {
            long now = nanoTime.getAsLong();
            deadline = now + Math.min(now - batchBegan, waitNanosMax);
        }
    }
}
