package io.blockdb.raft.calls;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** Waits for responses from several members, but only until enough have arrived. */
public final class QuorumReplies {
    private QuorumReplies() {}

    /** Blocks until {@code needed} responses satisfy {@code counts}, or until every request has completed or failed. */
    public static <T> void await(Collection<CompletableFuture<T>> requests, Predicate<T> counts, int needed) {
        CompletableFuture<Boolean> enough = new CompletableFuture<>();
        AtomicInteger missing = new AtomicInteger(needed);
        for (CompletableFuture<T> response : requests) {
            CompletableFuture<?> unused = response.thenAccept(value -> {
                if (counts.test(value) && missing.decrementAndGet() == 0) {
                    enough.complete(true);
                }
            });
        }
        if (needed > 0) {
            CompletableFuture.anyOf(enough, all(requests)).join();
        }
    }

    /** Returns a future that completes normally once every request has completed or failed. */
    public static CompletableFuture<Boolean> all(Collection<? extends CompletableFuture<?>> requests) {
        return CompletableFuture.allOf(requests.toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> true);
    }

    /** Returns whether a request has already completed successfully. */
    public static boolean arrived(CompletableFuture<?> response) {
        return response.isDone() && !response.isCompletedExceptionally();
    }

    /** Returns the error message of a failed request, or an empty string if it succeeded or is still pending. */
    public static String failure(CompletableFuture<?> response) {
        return response.handle((value, failure) -> failure == null ? "" : message(failure))
                .getNow("");
    }

    private static String message(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : null;
        return String.valueOf((cause == null ? failure : cause).getMessage());
    }
}
