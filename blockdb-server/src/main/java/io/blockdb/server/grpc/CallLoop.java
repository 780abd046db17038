package io.blockdb.server.grpc;

import io.blockdb.server.net.WriteResponseExecutor;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the short tasks of some connections, one at a time and in order. Waking a thread costs more than most of these
 * tasks. So tasks can gather before a thread is woken, and a thread that has run them all goes on as the {@link #writer}.
 *
 * <p>Threading: any thread.
 */
final class CallLoop implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(CallLoop.class);

    /** After so many tasks, the writer gets a thread of its own instead of waiting for that of the lane. */
    private static final int TASKS_BEFORE_WRITER = 256;

    /** As the lane, for handing writes to the engine. That waits while the disk is behind, and the lane goes on. */
    final Executor writer = new WriteResponseExecutor(this::startWriter, 1);

    private final Executor threads;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean awake = new AtomicBoolean();
    private volatile @Nullable Thread runner;

    /** Only for the runner. */
    private @Nullable Runnable waitingWriter;

    CallLoop(Executor threads) {
        this.threads = threads;
    }

    @Override
    public void execute(Runnable task) {
        add(task);
        wake();
    }

    /** Adds a task. The caller sees to it that {@link #wake} follows. */
    void add(Runnable task) {
        waiting.add(task);
    }

    /** Has the waiting tasks run. */
    void wake() {
        if (!awake.get() && !waiting.isEmpty() && awake.compareAndSet(false, true)) {
            start(this::run);
        }
    }

    private void start(Runnable work) {
        try {
            threads.execute(work);
        } catch (RejectedExecutionException e) {
            work.run(); // The server has stopped.
        }
    }

    private void startWriter(Runnable work) {
        if (Thread.currentThread().equals(runner)) {
            waitingWriter = work;
        } else {
            start(work);
        }
    }

    private void run() {
        runner = Thread.currentThread();
        int count = 0;
        for (Runnable task; (task = waiting.poll()) != null; ) {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                LOG.error("A step of a call failed", e);
            }
            if (++count % TASKS_BEFORE_WRITER == 0) {
                Runnable overdue = takeWriter();
                if (overdue != null) {
                    start(overdue);
                }
            }
        }
        Runnable next = takeWriter();
        runner = null;
        awake.set(false);
        wake();
        if (next != null) {
            next.run();
        }
    }

    private @Nullable Runnable takeWriter() {
        Runnable taken = waitingWriter;
        waitingWriter = null;
        return taken;
    }
}
