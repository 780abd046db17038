package io.blockdb.raft.calls;

import io.blockdb.service.NotServedException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Runs calls that block in threads of their own. */
public final class BlockingCalls {
    private BlockingCalls() {}

    /** Runs a task. The future has its result or its failure. */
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
