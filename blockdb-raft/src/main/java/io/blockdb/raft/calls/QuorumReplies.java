package io.blockdb.raft.calls;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** Waits for the answers of several members, and for no more of them than are needed. */
public final class QuorumReplies {
    private QuorumReplies() {}

    /** Returns once enough answers count, or once every member has answered or failed. */
    public static <T> void await(Collection<CompletableFuture<T>> asked, Predicate<T> counts, int needed) {
        CompletableFuture<Boolean> enough = new CompletableFuture<>();
        AtomicInteger missing = new AtomicInteger(needed);
        for (CompletableFuture<T> answer : asked) {
            CompletableFuture<?> unused = answer.thenAccept(value -> {
                if (counts.test(value) && missing.decrementAndGet() == 0) {
                    enough.complete(true);
                }
            });
        }
        if (needed > 0) {
            CompletableFuture.anyOf(enough, all(asked)).join();
        }
    }

    /** Completes once every member has answered or failed. */
    public static CompletableFuture<Boolean> all(Collection<? extends CompletableFuture<?>> asked) {
        return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> true);
    }

    /** Whether a member has answered by now. */
    public static boolean arrived(CompletableFuture<?> answer) {
        return answer.isDone() && !answer.isCompletedExceptionally();
    }

    /** Why a member has not answered; empty if it has, or still may. */
    public static String failure(CompletableFuture<?> answer) {
        return answer.handle((value, failure) -> failure == null ? "" : message(failure))
                .getNow("");
    }

    private static String message(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : null;
        return String.valueOf((cause == null ? failure : cause).getMessage());
    }
}
