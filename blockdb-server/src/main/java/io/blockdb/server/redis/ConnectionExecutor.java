package io.blockdb.server.redis;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the tasks of one connection one after another, in order, so that they need no locks.
 *
 * <p>Threading: any thread.
 */
final class ConnectionExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionExecutor.class);

    private final Executor threads;
    private final Runnable broken;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Tasks that have not ended. */
    private final AtomicInteger open = new AtomicInteger();

    /**
     * @param threads provides a thread when no task is running
     * @param broken is called if a task fails
     */
    ConnectionExecutor(Executor threads, Runnable broken) {
        this.threads = threads;
        this.broken = broken;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (open.getAndIncrement() == 0) {
            threads.execute(this::run);
        }
    }

    /** Runs a task on this thread, unless another one is running tasks. */
    void executeHere(Runnable task) {
        tasks.add(task);
        if (open.getAndIncrement() == 0) {
            run();
        }
    }

    private void run() {
        do {
            Runnable task = tasks.poll();
            try {
                if (task != null) {
                    task.run();
                }
            } catch (RuntimeException | Error e) {
                LOG.error("The connection of a Redis client is closed because of an error", e);
                broken.run();
            }
        } while (open.decrementAndGet() > 0);
    }
}
