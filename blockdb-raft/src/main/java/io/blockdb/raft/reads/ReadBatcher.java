package io.blockdb.raft.reads;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers reads that must see everything committed before them. Reads that arrive during a round
 * share the next one, because the round under way may have begun before a write that they must see.
 *
 * <p>Threading: any thread.
 */
final class ReadBatcher {
    private final Supplier<CompletableFuture<?>> round;

    /** Completed by the next round; null if no read waits for one. */
    @GuardedBy("this")
    private @Nullable CompletableFuture<Void> next;

    @GuardedBy("this")
    private boolean running;

    /** When the newest round that succeeded began. */
    @GuardedBy("this")
    private long currentAt;

    @GuardedBy("this")
    private boolean wasCurrent;

    /** @param round completes once this member has applied everything that was committed before the call */
    ReadBatcher(Supplier<CompletableFuture<?>> round) {
        this.round = round;
    }

    /** Completes once this member has applied everything that was committed anywhere before the call. */
    CompletableFuture<Void> awaitCurrent() {
        CompletableFuture<Void> answer;
        synchronized (this) {
            if (next == null) {
                next = new CompletableFuture<>();
            }
            answer = next;
            if (running) {
                return answer.copy();
            }
            running = true;
        }
        begin();
        return answer.copy();
    }

    private void begin() {
        CompletableFuture<Void> waiting;
        synchronized (this) {
            if (next == null) {
                running = false;
                return;
            }
            waiting = next;
            next = null;
        }
        long begin = System.nanoTime();
        CompletableFuture<?> unused = start().whenComplete((done, failure) -> {
            if (failure == null) {
                current(begin);
            }
            begin();
            if (failure == null) {
                waiting.complete(null);
            } else {
                waiting.completeExceptionally(failure);
            }
        });
    }

    /** Ratis throws while it closes its log. That must not leave a round under way for ever. */
    private CompletableFuture<?> start() {
        try {
            return round.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private synchronized void current(long begin) {
        if (!wasCurrent || begin - currentAt > 0) {
            currentAt = begin;
            wasCurrent = true;
        }
    }

    /**
     * How long ago this member last had applied everything that was committed; {@link Long#MAX_VALUE} if it never had.
     */
    synchronized long lagMillis() {
        return wasCurrent ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - currentAt) : Long.MAX_VALUE;
    }
}
