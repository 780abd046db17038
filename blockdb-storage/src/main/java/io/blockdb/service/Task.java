package io.blockdb.service;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Work that reads or writes.
 *
 * @param <T> its result
 */
@FunctionalInterface
public interface Task<T extends @Nullable Object> {
    /** Does the work. */
    T run() throws IOException;

    /** Does work in this thread. The future has its result or its failure. */
    static <T extends @Nullable Object> CompletableFuture<T> now(Task<T> task) {
        return start(() -> CompletableFuture.completedFuture(task.run()));
    }

    /** Does work in an executor. */
    static <T extends @Nullable Object> CompletableFuture<T> later(Executor threads, Task<T> task) {
        return CompletableFuture.completedFuture(task).thenComposeAsync(Task::now, threads);
    }

    /** Starts work that goes on in a future. That future also has a failure of the start. */
    static <T extends @Nullable Object> CompletableFuture<T> start(Task<CompletableFuture<T>> task) {
        try {
            return task.run();
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** As {@link #start}, in an executor. */
    static <T extends @Nullable Object> CompletableFuture<T> startIn(
            Executor threads, Task<CompletableFuture<T>> task) {
        return CompletableFuture.completedFuture(task).thenComposeAsync(Task::start, threads);
    }

    /** Starts work after a future: at once if that is done, and otherwise in an executor. */
    static <T extends @Nullable Object> CompletableFuture<T> after(
            CompletableFuture<?> first, Executor threads, Task<CompletableFuture<T>> task) {
        return first.isDone()
                ? first.thenCompose(done -> start(task))
                : first.thenComposeAsync(done -> start(task), threads);
    }

    /** Waits for a future, and throws what it has failed with. */
    static <T extends @Nullable Object> T await(CompletableFuture<T> future) throws IOException {
        try {
            return future.join();
        } catch (CompletionException e) {
            Throwable failure = cause(e);
            if (failure instanceof IOException checked) {
                throw checked;
            }
            if (failure instanceof Error error) {
                throw error;
            }
            throw failure instanceof RuntimeException unchecked ? unchecked : e;
        }
    }

    /** The failure itself, without the exceptions that futures and streams put around it. */
    static Throwable cause(Throwable failure) {
        boolean wraps = failure instanceof CompletionException
                || failure instanceof ExecutionException
                || failure instanceof UncheckedIOException;
        return wraps && failure.getCause() != null ? cause(failure.getCause()) : failure;
    }
}
