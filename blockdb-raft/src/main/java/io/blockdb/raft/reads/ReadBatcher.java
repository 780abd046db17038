package io.blockdb.raft.reads;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets concurrent linearizable reads share one round of the read barrier. Reads that arrive during a round wait for the
 * next one, because the current round may have begun before a write that they must see.
 *
 * <p>Threading: thread-safe.
 */
final class ReadBatcher {
    private final Supplier<CompletableFuture<?>> round;

    /** The future shared by the reads that wait for the next round, or null if there are none. */
    @GuardedBy("this")
    private @Nullable CompletableFuture<Void> next;

    @GuardedBy("this")
    private boolean running;

    /** The {@link System#nanoTime} at which the most recent successful round began. */
    @GuardedBy("this")
    private long currentAt;

    @GuardedBy("this")
    private boolean wasCurrent;

    /**
     * Creates a batcher.
     *
     * @param round starts a round, whose future completes once this member has applied everything committed before that
     *     start
     */
    ReadBatcher(Supplier<CompletableFuture<?>> round) {
        this.round = round;
    }

    /** Returns a future that completes once this member has applied everything that was committed before the call. */
    CompletableFuture<Void> awaitCurrent() {
        CompletableFuture<Void> nextRound;
        synchronized (this) {
            if (next == null) {
                next = new CompletableFuture<>();
            }
            nextRound = next;
            if (running) {
                return nextRound.copy();
            }
            running = true;
        }
        begin();
        return nextRound.copy();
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

    /**
     * Starts a round, converting an exception into a failed future. Ratis throws while it closes its log, and the round
     * would otherwise never end.
     */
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
     * Returns an upper bound on this member's staleness: the time since the last successful round began, or
     * {@link Long#MAX_VALUE} if there has been none.
     */
    synchronized long lagMillis() {
        return wasCurrent ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - currentAt) : Long.MAX_VALUE;
    }
}
