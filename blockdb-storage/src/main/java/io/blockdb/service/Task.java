package io.blockdb.service;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A computation that may throw an {@link IOException}. The static methods connect such tasks with futures.
 *
 * @param <T> the type of the result
 */
@FunctionalInterface
public interface Task<T extends @Nullable Object> {
    /** Runs the task, and returns its result. */
    T run() throws IOException;

    /** Runs a task on the calling thread, and returns a completed future with its result or exception. */
    static <T extends @Nullable Object> CompletableFuture<T> now(Task<T> task) {
        return start(() -> CompletableFuture.completedFuture(task.run()));
    }

    /** Runs a task on an executor, and returns a future with its result or exception. */
    static <T extends @Nullable Object> CompletableFuture<T> later(Executor executor, Task<T> task) {
        return CompletableFuture.completedFuture(task).thenComposeAsync(Task::now, executor);
    }

    /**
     * Starts an asynchronous task on the calling thread, and returns the task's future. If the task throws instead,
     * returns a failed future.
     */
    static <T extends @Nullable Object> CompletableFuture<T> start(Task<CompletableFuture<T>> task) {
        try {
            return task.run();
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Starts an asynchronous task on an executor. The returned future fails if the task throws, and otherwise completes
     * like the task's future.
     */
    static <T extends @Nullable Object> CompletableFuture<T> startIn(
            Executor executor, Task<CompletableFuture<T>> task) {
        return CompletableFuture.completedFuture(task).thenComposeAsync(Task::start, executor);
    }

    /**
     * Starts an asynchronous task once {@code first} has succeeded: on the calling thread if {@code first} is already
     * complete, and otherwise on the executor.
     */
    static <T extends @Nullable Object> CompletableFuture<T> after(
            CompletableFuture<?> first, Executor executor, Task<CompletableFuture<T>> task) {
        return first.isDone()
                ? first.thenCompose(done -> start(task))
                : first.thenComposeAsync(done -> start(task), executor);
    }

    /** Waits uninterruptibly for a future, and returns its result or throws its unwrapped exception. */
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

    /** Returns the underlying exception, without the wrappers that futures and streams add. */
    static Throwable cause(Throwable failure) {
        boolean wraps = failure instanceof CompletionException
                || failure instanceof ExecutionException
                || failure instanceof UncheckedIOException;
        return wraps && failure.getCause() != null ? cause(failure.getCause()) : failure;
    }
}
