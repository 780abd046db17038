package io.blockdb.server.http.routes;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Runs tasks in batches, for work in which the first task of a batch pays for the others.
 *
 * <p>Callers that repeat their calls tend to split into two halves that take turns, and each half pays. So a batch
 * waits until the queue is as long as it was during the last batch. It waits no longer than that batch took, counted
 * from its end. A caller that stays alone never waits.
 *
 * <p>Threading: any thread. This object's lock guards all fields.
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

    /** @param serial runs one task at a time, in order */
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
            for (long left; queued < longestQueue && (left = deadline - nanoTime.getAsLong()) > 0; ) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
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
