package io.blockdb.db.commit;

import io.blockdb.base.DaemonThreads;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.WriteThrottle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * The FIFO queue of writes that the {@link WriteThrottle} delays. One thread sleeps on behalf of all of them, so
 * backpressure does not block the caller of an asynchronous write. That thread ends after ten idle seconds.
 *
 * <p>Threading: thread-safe.
 */
final class DelayedWrites {
    /** The longest sleep before the delay is computed again, because the pressure may have fallen. */
    private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final WriteThrottle throttle;
    private final AtomicInteger delayedCount = new AtomicInteger();
    private final ExecutorService releaser = new ThreadPoolExecutor(
            0,
            1,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            DaemonThreads.named("blockdb-throttle"),
            (task, closed) -> task.run());

    DelayedWrites(WriteThrottle throttle) {
        this.throttle = throttle;
    }

    /**
     * Returns whether a new write must be delayed: the throttle requires it, or an earlier write is still delayed and
     * must not be overtaken.
     */
    boolean mustWait() {
        return delayedCount.get() > 0 || throttle.delayNanos() > 0;
    }

    /**
     * Queues a write. When the throttle admits it, charges its bytes and runs {@code release}, which must not block.
     */
    void add(long bytes, Runnable release) {
        delayedCount.incrementAndGet();
        releaser.execute(() -> {
            try {
                awaitTurn();
                throttle.charge(bytes);
            } finally {
                release.run();
                delayedCount.decrementAndGet();
            }
        });
    }

    /**
     * Returns a future that completes once the throttle has admitted and charged this many bytes. Its dependent actions
     * must not block.
     */
    CompletableFuture<Void> admit(long bytes) {
        CompletableFuture<Void> turn = new CompletableFuture<>();
        if (mustWait()) {
            add(bytes, () -> turn.complete(null));
        } else {
            throttle.charge(bytes);
            turn.complete(null);
        }
        return turn;
    }

    private void awaitTurn() {
        for (long delay; !releaser.isShutdown() && (delay = throttle.delayNanos()) > 0; ) {
            long begin = Duty.MACHINE.nanos();
            LockSupport.parkNanos(this, Math.min(delay, RECHECK_NANOS));
            throttle.delayed(Duty.MACHINE.nanos() - begin);
        }
    }

    /** Ends all delays: the queued writes and all later ones are released at once. */
    void stop() {
        releaser.shutdown();
    }

    /** Returns whether {@link #stop} was called, and all writes that were queued before it have been released. */
    boolean hasStopped() {
        return releaser.isTerminated();
    }
}
