package io.blockdb.db.duty;

import io.blockdb.base.Internal;
import java.util.concurrent.Executor;

/**
 * An executor whose threads can run a follow-up task themselves if they would otherwise become idle. That saves waking
 * another thread.
 *
 * @hidden
 */
@Internal
public interface FollowUpExecutor extends Executor {
    /**
     * Runs exactly one of two tasks, now or soon.
     *
     * @param followUp runs in the calling thread after its current task, if that thread would then be idle. It may
     *     block
     * @param otherwise runs in all other cases. It must not block
     */
    void followUp(Runnable followUp, Runnable otherwise);
}
