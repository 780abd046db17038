package io.blockdb.raft.calls;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Converts between futures and calls that block. */
public final class Blocking {
    private Blocking() {}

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

    /** Waits for a future, and throws its failure itself. */
    public static <R extends @Nullable Object> R await(CompletableFuture<R> future) throws IOException {
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
