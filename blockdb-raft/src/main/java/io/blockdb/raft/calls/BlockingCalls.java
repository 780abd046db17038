package io.blockdb.raft.calls;

import io.blockdb.service.NotServedException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Runs blocking calls on an executor, and reports their results through futures. */
public final class BlockingCalls {
    private BlockingCalls() {}

    /**
     * Runs a task on an executor, and returns a future of its result. If the executor rejects the task, the future
     * fails with a {@link NotServedException}.
     */
    public static <R extends @Nullable Object> CompletableFuture<R> start(Executor executor, Callable<R> task) {
        CompletableFuture<R> result = new CompletableFuture<>();
        try {
            executor.execute(() -> {
                try {
                    result.complete(task.call());
                } catch (Exception | Error e) {
                    result.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            result.completeExceptionally(new NotServedException("this server is stopping"));
        }
        return result;
    }
}
