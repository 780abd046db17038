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
 * The writes that wait for the {@link WriteThrottle}, in the order of their arrival. One thread waits for all of them,
 * so an asynchronous write does not block its caller. That thread exists only while writes are delayed.
 *
 * <p>Threading: any thread.
 */
final class DelayedWrites {
    /** The throttle is asked again after this time, because the pressure may have fallen. */
    private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final WriteThrottle throttle;
    private final AtomicInteger waiting = new AtomicInteger();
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

    /** Whether a new write must wait. It never overtakes one that waits. */
    boolean mustWait() {
        return waiting.get() > 0 || throttle.delayNanos() > 0;
    }

    /** Charges a write when its turn has come, and then runs {@code release}, which must not block. */
    void add(long bytes, Runnable release) {
        waiting.incrementAndGet();
        releaser.execute(() -> {
            try {
                awaitTurn();
                throttle.charge(bytes);
            } finally {
                release.run();
                waiting.decrementAndGet();
            }
        });
    }

    /** Charges some bytes when their turn has come, and completes then. What depends on it must not block. */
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

    /** Releases all writes without further delay, also those that come later. */
    void stop() {
        releaser.shutdown();
    }

    /** Whether all writes that came before {@link #stop} are released. */
    boolean hasStopped() {
        return releaser.isTerminated();
    }
}
