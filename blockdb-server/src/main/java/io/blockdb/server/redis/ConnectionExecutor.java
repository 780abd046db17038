package io.blockdb.server.redis;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A serial executor for one Redis connection. It runs the connection's tasks one at a time and in order, so they need
 * no locks.
 *
 * <p>Threading: thread-safe.
 */
final class ConnectionExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionExecutor.class);

    private final Executor threads;
    private final Runnable onFailure;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** The number of tasks that are queued or running. */
    private final AtomicInteger pendingTasks = new AtomicInteger();

    /**
     * Creates an idle executor.
     *
     * @param threads provides a thread when a task arrives and none is running
     * @param onFailure runs if a task throws
     */
    ConnectionExecutor(Executor threads, Runnable onFailure) {
        this.threads = threads;
        this.onFailure = onFailure;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (pendingTasks.getAndIncrement() == 0) {
            threads.execute(this::run);
        }
    }

    /**
     * Runs a task in the calling thread. If another task is already running, the new task is queued behind it instead.
     */
    void executeHere(Runnable task) {
        tasks.add(task);
        if (pendingTasks.getAndIncrement() == 0) {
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
                onFailure.run();
            }
        } while (pendingTasks.decrementAndGet() > 0);
    }
}
