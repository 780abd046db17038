package io.blockdb.raft;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The threads of a member, besides those of Ratis. */
final class MemberThreads {
    private static final Logger LOG = LoggerFactory.getLogger(MemberThreads.class);
    private static final long STOP_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Runs what is due at a time, and must not wait. */
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(task -> daemon(task, "blockdb-member"));

    /** Runs what may take long. */
    final ExecutorService workers = Executors.newCachedThreadPool(task -> daemon(task, "blockdb-member-work"));

    /** Reads and hashes proposals before they are applied. */
    final ExecutorService decoders = Executors.newFixedThreadPool(
            Math.min(4, Runtime.getRuntime().availableProcessors()), task -> daemon(task, "blockdb-proposals"));

    static Thread daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Repeats a task that never waits. */
    void every(long millis, Runnable task) {
        Future<?> unused = timer.scheduleWithFixedDelay(() -> run(task), millis, millis, TimeUnit.MILLISECONDS);
    }

    /** Repeats a task that may wait. A turn is left out while the one before still runs. */
    void everyInWorker(long millis, Runnable task) {
        AtomicBoolean running = new AtomicBoolean();
        every(millis, () -> {
            if (running.compareAndSet(false, true)) {
                workers.execute(() -> {
                    try {
                        run(task);
                    } finally {
                        running.set(false);
                    }
                });
            }
        });
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.atLevel(workers.isShutdown() ? Level.DEBUG : Level.WARN)
                    .setCause(e)
                    .log("upkeep of the member failed");
        }
    }

    /** Starts nothing new, and interrupts what waits. */
    void stop() {
        workers.shutdownNow();
        timer.shutdownNow();
        decoders.shutdown();
    }

    /** A worker may be creating this member's ledger or group, and must not go on after the database is closed. */
    void awaitWorkers() {
        boolean interrupted = false;
        boolean ended = false;
        long end = System.nanoTime() + STOP_NANOS;
        for (long left; !ended && (left = end - System.nanoTime()) > 0; ) {
            try {
                ended = workers.awaitTermination(left, TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (!ended) {
            LOG.warn("this member is closed while its background work still runs");
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
