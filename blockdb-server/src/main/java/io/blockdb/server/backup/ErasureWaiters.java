package io.blockdb.server.backup;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Blocks the request threads that wait for an erasure to reach the continuous backup. While any are waiting, the
 * backup's background tasks run without their usual pauses.
 *
 * <p>Thread-safe.
 */
final class ErasureWaiters {
    private final AtomicInteger count = new AtomicInteger();
    private final Runnable onFirstWaiter;
    private long endedRounds;

    ErasureWaiters(Runnable onFirstWaiter) {
        this.onFirstWaiter = onFirstWaiter;
    }

    boolean isEmpty() {
        return count.get() == 0;
    }

    /**
     * Waits until the condition holds, or the timeout expires. The condition is evaluated again after each
     * {@link #signal}.
     */
    synchronized void await(BooleanSupplier done, Duration timeout) {
        if (done.getAsBoolean()) {
            return;
        }
        long deadline = System.nanoTime() + timeout.toNanos();
        if (count.incrementAndGet() == 1) {
            onFirstWaiter.run();
        }
        try {
            while (!done.getAsBoolean() && deadline - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            count.decrementAndGet();
        }
    }

    /**
     * Waits until the condition holds, the upload thread has run a whole round since this call, or the timeout expires.
     */
    synchronized void awaitRound(BooleanSupplier done, Duration timeout) {
        long wanted = endedRounds + 2; // The next round to end may have begun before this call.
        await(() -> done.getAsBoolean() || endedRounds >= wanted, timeout);
    }

    synchronized void signal() {
        notifyAll();
    }

    synchronized void signalEndOfRound() {
        endedRounds++;
        notifyAll();
    }
}
