package io.blockdb.shards;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.raft.ShardService.Call;
import io.blockdb.raft.calls.BlockingCalls;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the throttle of a shard on another member. The transactions that arrive during a call share the next one.
 *
 * <p>Threading: any thread. One worker at a time makes a call.
 */
final class AdmissionBatcher {
    private final Executor workers;
    private final Call<Long, ?> call;

    /** What the transactions wait for that are in no call yet; null if there are none. */
    @GuardedBy("this")
    private @Nullable CompletableFuture<Void> next;

    @GuardedBy("this")
    private long nextBytes;

    @GuardedBy("this")
    private boolean calling;

    /** @param call calls {@link Participant#admit} with a number of bytes */
    AdmissionBatcher(Executor workers, Call<Long, ?> call) {
        this.workers = workers;
        this.call = call;
    }

    /** Returns at once. The future fails if its call does. */
    CompletableFuture<Void> admit(long bytes) {
        CompletableFuture<Void> turn;
        synchronized (this) {
            turn = next == null ? new CompletableFuture<>() : next;
            next = turn;
            nextBytes += bytes;
            if (calling) {
                return turn;
            }
            calling = true;
        }
        callNext();
        return turn;
    }

    private void callNext() {
        CompletableFuture<Void> turn;
        long bytes;
        synchronized (this) {
            if (next == null) {
                calling = false;
                return;
            }
            turn = next;
            bytes = nextBytes;
            next = null;
            nextBytes = 0;
        }
        CompletableFuture<?> unused = BlockingCalls.start(workers, () -> call.on(bytes))
                .whenComplete((answer, failure) -> {
                    if (failure == null) {
                        turn.complete(null);
                    } else {
                        turn.completeExceptionally(failure);
                    }
                    callNext();
                });
    }
}
