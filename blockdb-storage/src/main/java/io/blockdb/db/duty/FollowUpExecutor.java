package io.blockdb.db.duty;

import io.blockdb.base.Internal;
import java.util.concurrent.Executor;

/**
 * An executor whose threads can go on with other work once they are idle. That saves waking a thread.
 *
 * @hidden
 */
@Internal
public interface FollowUpExecutor extends Executor {
    /**
     * Runs one of two tasks, now or soon.
     *
     * @param followUp runs in the calling thread after its current task, if that thread is then idle. It may block
     * @param otherwise runs in all other cases. It must not block
     */
    void followUp(Runnable followUp, Runnable otherwise);
}
