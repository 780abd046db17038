package io.blockdb.server.net;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the tasks that answer writes, on no more threads than there are processors, even if one sync has made hundreds
 * of writes durable. One thread for each would wake hundreds at once, which would then compete with each other and
 * delay everything else.
 *
 * <p>A task must not wait for its client.
 *
 * <p>Threading: any thread.
 */
public final class WriteResponseExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(WriteResponseExecutor.class);

    private final Executor threads;
    private final int atOnce;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    /** Threads that run tasks, or that were requested and have not started. */
    private final AtomicInteger giving = new AtomicInteger();

    /**
     * Creates an executor without threads of its own.
     *
     * @param threads provides the threads
     * @param atOnce maximum number of threads used at the same time, at least 1
     */
    public WriteResponseExecutor(Executor threads, int atOnce) {
        this.threads = threads;
        this.atOnce = atOnce;
    }

    @Override
    public void execute(Runnable answer) {
        waiting.add(answer);
        if (!join()) {
            return; // The running threads check the queue again before they end.
        }
        try {
            threads.execute(this::give);
        } catch (RejectedExecutionException e) {
            give(); // The server has stopped and its pool takes no tasks, so this thread runs them.
        }
    }

    /** Counts one more thread, unless there are enough. */
    private boolean join() {
        for (int now = giving.get(); now < atOnce; now = giving.get()) {
            if (giving.compareAndSet(now, now + 1)) {
                return true;
            }
        }
        return false;
    }

    private void give() {
        do {
            for (Runnable answer = waiting.poll(); answer != null; answer = waiting.poll()) {
                try {
                    answer.run();
                } catch (RuntimeException | Error e) {
                    LOG.error("A response could not be sent", e);
                }
            }
            giving.decrementAndGet();
        } while (!waiting.isEmpty() && join());
    }
}
