package io.blockdb.shards;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.service.NotServedException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches the two-phase commit steps that are sent to one shard. Steps that arrive while a call is in flight share the
 * next call.
 *
 * <p>A batched call never waits for a lock and is never retried. A step that needs either is
 * {@link StepReply.Deferred deferred} to a call of its own, so that it delays no other step.
 *
 * <p>Threading: thread-safe. One worker thread at a time makes the calls.
 */
final class StepBatcher {
    private static final Logger LOG = LoggerFactory.getLogger(StepBatcher.class);

    /**
     * The size of the largest step that is batched. A larger one gains little, and would delay the others while it is
     * copied and hashed.
     */
    static final int STEP_BYTES_MAX = 32 << 10;

    /** The maximum total size of the queued steps, and hence of one call. */
    static final int QUEUE_BYTES_MAX = 512 << 10;

    /**
     * How long after its submission a step that fails transiently is still retried. A later failure means that the step
     * has already waited for a leader, and a retry would make the client wait as long again.
     */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final ShardRouter router;
    private final int shard;

    @GuardedBy("this")
    private final List<PendingStep> queue = new ArrayList<>();

    @GuardedBy("this")
    private long queueBytes;

    @GuardedBy("this")
    private boolean sending;

    private record PendingStep(ShardReadWriteSet step, CompletableFuture<StepReply> reply, long begin) {
        void defer() {
            reply.complete(new StepReply.Deferred());
        }

        void complete(@Nullable StepReply response, @Nullable Throwable thrown) {
            Throwable failure = response instanceof StepReply.Failed failed
                    ? failed.failure().exception()
                    : thrown;
            if (failure == null) {
                reply.complete(response);
            } else if (isTransient(Task.cause(failure)) && System.nanoTime() - begin < RETRY_NANOS) {
                defer();
            } else {
                reply.completeExceptionally(failure);
            }
        }

        private static boolean isTransient(Throwable failure) {
            return failure instanceof NotServedException || failure instanceof OutcomeUnknownException;
        }
    }

    StepBatcher(ShardRouter router, int shard) {
        this.router = router;
        this.shard = shard;
    }

    /**
     * Queues a step for the next call, without blocking. The future fails if the step does, and its callbacks must not
     * block.
     */
    CompletableFuture<StepReply> submit(ShardReadWriteSet step) {
        PendingStep pending = new PendingStep(step, new CompletableFuture<>(), System.nanoTime());
        long bytes = step.estimatedBytes();
        synchronized (this) {
            if (bytes > STEP_BYTES_MAX || queueBytes + bytes > QUEUE_BYTES_MAX) {
                return CompletableFuture.completedFuture(new StepReply.Deferred());
            }
            queue.add(pending);
            queueBytes += bytes;
            if (sending) {
                return pending.reply;
            }
            sending = true;
        }
        try {
            router.workers().execute(this::sendAll);
        } catch (RejectedExecutionException | OutOfMemoryError noThread) {
            deferAll();
        }
        return pending.reply;
    }

    /**
     * Removes and returns all queued steps. If there are none, the caller must stop sending, because the next
     * {@link #submit} starts a new sender.
     */
    private synchronized List<PendingStep> take() {
        assert sending : "only the single sender takes steps from the queue";
        List<PendingStep> steps = List.copyOf(queue);
        queue.clear();
        queueBytes = 0;
        sending = !steps.isEmpty();
        return steps;
    }

    private void sendAll() {
        for (List<PendingStep> steps; !(steps = take()).isEmpty(); ) {
            try {
                List<CompletableFuture<StepReply>> replies = router.proposeSteps(
                        shard, steps.stream().map(PendingStep::step).toList());
                for (int i = 0; i < steps.size(); i++) {
                    CompletableFuture<?> unused = replies.get(i).whenComplete(steps.get(i)::complete);
                }
            } catch (IOException | RuntimeException | Error e) {
                // This is expected from releases up to 0.3.0, which lack the batched call.
                LOG.debug("a shared call to shard {} has failed, so each step gets its own", shard, e);
                steps.forEach(PendingStep::defer);
                deferAll();
                return;
            }
        }
    }

    private void deferAll() {
        for (List<PendingStep> steps; !(steps = take()).isEmpty(); ) {
            steps.forEach(PendingStep::defer);
        }
    }
}
