package io.blockdb.server.grpc;

import io.blockdb.db.duty.FollowUpExecutor;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * The event loop of a group of gRPC connections, which this package also calls a <i>lane</i>. It runs their short,
 * non-blocking tasks one at a time and in order, on a borrowed thread. Once the queue is empty, that thread goes on to
 * run the {@link #writer}'s tasks, and then the group commit. An uncontended write therefore stays on one thread from
 * its request to its commit.
 *
 * <p>Threading: thread-safe.
 */
final class CallLoop implements FollowUpExecutor {
    /**
     * The number of loop tasks after which queued {@link #writer} tasks get a thread of their own, instead of waiting
     * for the loop to become idle.
     */
    private static final int TASKS_BEFORE_WRITER = 256;

    /**
     * A second serial executor, which submits writes to the engine. Submitting blocks under backpressure, and must not
     * stall the loop. This executor's thread goes on to run the group commit only if no further write is queued. A
     * queued write could block until that commit has happened, which would deadlock.
     */
    final SerialExecutor writer = new SerialExecutor(this::startWriter, 0);

    private final SerialExecutor lane = new SerialExecutor(this::start, TASKS_BEFORE_WRITER);
    private final Executor threads;

    CallLoop(Executor threads) {
        this.threads = threads;
    }

    @Override
    public void execute(Runnable task) {
        lane.execute(task);
    }

    /** Queues a task without starting a thread. The caller must ensure that {@link #wake} is called afterwards. */
    void add(Runnable task) {
        lane.add(task);
    }

    /** Starts running the queued tasks, unless the loop is running already. */
    void wake() {
        lane.wake();
    }

    /**
     * Offers a follow-up task to the {@link #writer}'s thread. A follow-up may block, so the loop itself never accepts
     * one.
     */
    @Override
    public void followUp(Runnable followUp, Runnable otherwise) {
        writer.followUp(followUp, otherwise);
    }

    private void start(Runnable work) {
        try {
            threads.execute(work);
        } catch (RejectedExecutionException e) {
            work.run(); // The server has stopped, so run in the calling thread.
        }
    }

    private void startWriter(Runnable work) {
        lane.followUp(work, () -> start(work));
    }
}
