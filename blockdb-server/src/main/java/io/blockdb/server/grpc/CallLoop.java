package io.blockdb.server.grpc;

import io.blockdb.db.duty.FollowUpExecutor;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Runs the short tasks of some connections, one at a time and in order. A thread that has run them all goes on as the
 * {@link #writer}, and an idle writer goes on to commit. So a single write needs one thread from its request to its
 * commit.
 *
 * <p>Threading: any thread.
 */
final class CallLoop implements FollowUpExecutor {
    /** After so many tasks, the writer gets a thread of its own instead of waiting for that of the lane. */
    private static final int TASKS_BEFORE_WRITER = 256;

    /**
     * As the lane, for handing writes to the engine. That waits while the disk is behind, and the lane goes on. A
     * commit waits for no further write, because that write may be waiting for the commit.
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

    /** Adds a task. The caller sees to it that {@link #wake} follows. */
    void add(Runnable task) {
        lane.add(task);
    }

    /** Has the waiting tasks run. */
    void wake() {
        lane.wake();
    }

    /** Only the writer's thread takes a follow-up. */
    @Override
    public void followUp(Runnable followUp, Runnable otherwise) {
        writer.followUp(followUp, otherwise);
    }

    private void start(Runnable work) {
        try {
            threads.execute(work);
        } catch (RejectedExecutionException e) {
            work.run(); // The server has stopped.
        }
    }

    private void startWriter(Runnable work) {
        lane.followUp(work, () -> start(work));
    }
}
