package io.blockdb.shards;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.raft.ShardService.Call;
import io.blockdb.raft.calls.BlockingCalls;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the write throttle (backpressure) of a shard that is held by another member. Transactions that arrive while
 * a remote call is in flight share the next call.
 *
 * <p>Threading: thread-safe. At most one call is in flight, in a worker thread.
 */
final class AdmissionBatcher {
    private final Executor workers;
    private final Call<Long, ?> call;

    /** The future shared by the transactions that wait for the next call, or null if there are none. */
    @GuardedBy("this")
    private @Nullable CompletableFuture<Void> nextCall;

    @GuardedBy("this")
    private long nextBytes;

    @GuardedBy("this")
    private boolean calling;

    /**
     * Creates a batcher for one shard.
     *
     * @param call invokes {@link Participant#admit} on that shard with a number of bytes
     */
    AdmissionBatcher(Executor workers, Call<Long, ?> call) {
        this.workers = workers;
        this.call = call;
    }

    /**
     * Adds {@code bytes} to the next admission call, without blocking. The future completes or fails when that call
     * does.
     */
    CompletableFuture<Void> admit(long bytes) {
        CompletableFuture<Void> admitted;
        synchronized (this) {
            admitted = nextCall == null ? new CompletableFuture<>() : nextCall;
            nextCall = admitted;
            nextBytes += bytes;
            if (calling) {
                return admitted;
            }
            calling = true;
        }
        callNext();
        return admitted;
    }

    private void callNext() {
        CompletableFuture<Void> admitted;
        long bytes;
        synchronized (this) {
            if (nextCall == null) {
                calling = false;
                return;
            }
            admitted = nextCall;
            bytes = nextBytes;
            nextCall = null;
            nextBytes = 0;
        }
        CompletableFuture<?> unused = BlockingCalls.start(workers, () -> call.on(bytes))
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        admitted.complete(null);
                    } else {
                        admitted.completeExceptionally(failure);
                    }
                    callNext();
                });
    }
}
