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
 * Sends steps of two-phase commit to one shard. The steps that arrive during a call share the next one.
 *
 * <p>A shared call waits for no lock, and is not repeated. A step that needs more is
 * {@link StepReply.Deferred deferred}, so it holds up no other step.
 *
 * <p>Threading: any thread. One worker at a time makes the calls.
 */
final class StepBatcher {
    private static final Logger LOG = LoggerFactory.getLogger(StepBatcher.class);

    /** A larger step gains little from sharing, and the others would wait while it is copied and hashed. */
    static final int STEP_BYTES_MAX = 32 << 10;

    /** The most bytes that wait, and so the most of one call. */
    static final int QUEUE_BYTES_MAX = 512 << 10;

    /** A step that fails later has waited for a leader. Repeating it would make its client wait as long again. */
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

        void complete(@Nullable StepReply answer, @Nullable Throwable thrown) {
            Throwable failure =
                    answer instanceof StepReply.Failed failed ? failed.failure().exception() : thrown;
            if (failure == null) {
                reply.complete(answer);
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

    /** Sends a step, and returns at once. The future fails if the step does. What depends on it must not block. */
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

    /** Empties the queue. If it was empty, the caller must stop sending. */
    private synchronized List<PendingStep> take() {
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
                // Members of release 0.3.0 and older refuse this call.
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
