package io.blockdb.server.grpc;

import io.blockdb.db.duty.FollowUpExecutor;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks one at a time and in order, on a borrowed thread. Waking a thread costs more than most of these tasks. So
 * tasks can gather before a thread is woken, and a thread that has run them all goes on with a follow-up.
 *
 * <p>Threading: any thread.
 */
final class SerialExecutor implements FollowUpExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(SerialExecutor.class);

    private record FollowUp(Runnable task, Runnable otherwise) {}

    private final Executor threads;
    private final int tasksBeforeFollowUp;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean awake = new AtomicBoolean();
    private volatile @Nullable Thread runner;

    // Only the runner uses the rest.

    private @Nullable FollowUp followUp;

    /** How many more tasks may run before {@link #followUp}. */
    private int tasksLeft;

    /**
     * @param threads must take every task
     * @param tasksBeforeFollowUp how many further tasks a follow-up waits for at most
     */
    SerialExecutor(Executor threads, int tasksBeforeFollowUp) {
        this.threads = threads;
        this.tasksBeforeFollowUp = tasksBeforeFollowUp;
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
            threads.execute(this::run);
        }
    }

    @Override
    public void followUp(Runnable task, Runnable otherwise) {
        if (Thread.currentThread().equals(runner) && followUp == null) {
            followUp = new FollowUp(task, otherwise);
            tasksLeft = tasksBeforeFollowUp;
        } else {
            otherwise.run();
        }
    }

    private void run() {
        runner = Thread.currentThread();
        for (Runnable task; (task = waiting.poll()) != null; ) {
            FollowUp overdue = followUp;
            if (overdue != null && tasksLeft-- == 0) {
                followUp = null;
                runLogged(overdue.otherwise);
            }
            runLogged(task);
        }
        FollowUp next = followUp;
        followUp = null;
        runner = null;
        awake.set(false);
        wake();
        if (next != null) {
            runLogged(next.task);
        }
    }

    private static void runLogged(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A step of a call failed", e);
        }
    }
}
