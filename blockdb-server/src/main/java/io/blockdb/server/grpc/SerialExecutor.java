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
 * An executor that runs tasks one at a time and in order, on a thread borrowed from another executor. Waking a thread
 * costs more than most of the tasks. Callers can therefore queue several tasks before one {@link #wake}, and a thread
 * that has drained the queue goes on to run a follow-up task.
 *
 * <p>Threading: thread-safe.
 */
final class SerialExecutor implements FollowUpExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(SerialExecutor.class);

    private record FollowUp(Runnable task, Runnable otherwise) {}

    private final Executor threads;
    private final int tasksBeforeFollowUp;
    private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile @Nullable Thread runner;

    // ---- Confined to the thread that is running the tasks.

    private @Nullable FollowUp followUp;

    /**
     * How many more queued tasks may run before the pending follow-up task is dropped, and its {@code otherwise} task
     * runs instead.
     */
    private int tasksLeft;

    /**
     * Creates an idle executor.
     *
     * @param threads provides the thread, and must never reject a task
     * @param tasksBeforeFollowUp the most queued tasks that may delay a follow-up task. If there are more, the
     *     follow-up's {@code otherwise} task runs instead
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

    /** Queues a task without starting a thread. The caller must ensure that {@link #wake} is called afterwards. */
    void add(Runnable task) {
        queue.add(task);
    }

    /** Borrows a thread to run the queued tasks, unless there are none or a thread is running them already. */
    void wake() {
        if (!scheduled.get() && !queue.isEmpty() && scheduled.compareAndSet(false, true)) {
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
        for (Runnable task; (task = queue.poll()) != null; ) {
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
        scheduled.set(false);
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
