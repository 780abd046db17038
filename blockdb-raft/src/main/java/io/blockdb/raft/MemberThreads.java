package io.blockdb.raft;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads of a member, besides those of Ratis. */
final class MemberThreads {
    private static final Logger LOG = LoggerFactory.getLogger(MemberThreads.class);
    private static final long STOP_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Runs what is due at a time, and must not wait. */
    final ScheduledExecutorService timer =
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
