package io.blockdb.server.net;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An executor that runs queued tasks on a bounded number of another executor's threads. Its main use is to send the
 * responses to writes, with one thread per processor. One fsync can complete hundreds of writes, and waking a thread
 * for each would cause contention and delay all other work.
 *
 * <p>A task must not block on its client.
 *
 * <p>Threading: thread-safe.
 */
public final class WriteResponseExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(WriteResponseExecutor.class);

    private final Executor threads;
    private final int threadsMax;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    /** The number of workers that are draining the queue, or have been submitted to do so. */
    private final AtomicInteger activeWorkers = new AtomicInteger();

    /**
     * Creates an executor without threads of its own.
     *
     * @param threads provides the threads
     * @param threadsMax maximum number of threads used at the same time, at least 1
     */
    public WriteResponseExecutor(Executor threads, int threadsMax) {
        this.threads = threads;
        this.threadsMax = threadsMax;
    }

    @Override
    public void execute(Runnable task) {
        waiting.add(task);
        if (!tryAddWorker()) {
            return; // The active workers check the queue again before they exit.
        }
        try {
            threads.execute(this::drainQueue);
        } catch (RejectedExecutionException e) {
            drainQueue(); // The pool has been shut down, so drain the queue on this thread.
        }
    }

    /** Reserves a slot for one more worker. Returns false if the maximum number is already active. */
    private boolean tryAddWorker() {
        for (int active = activeWorkers.get(); active < threadsMax; active = activeWorkers.get()) {
            if (activeWorkers.compareAndSet(active, active + 1)) {
                return true;
            }
        }
        return false;
    }

    private void drainQueue() {
        do {
            for (Runnable task = waiting.poll(); task != null; task = waiting.poll()) {
                try {
                    task.run();
                } catch (RuntimeException | Error e) {
                    LOG.error("A response could not be sent", e);
                }
            }
            activeWorkers.decrementAndGet();
        } while (!waiting.isEmpty() && tryAddWorker());
    }
}
