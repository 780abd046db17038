package io.blockdb.locks;

import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a request for a lock. Waiting costs no thread: the future is completed by the thread that releases the
 * last lock in the way.
 */
public final class LockWait {
    /** The answer to requests that are granted at once. */
    static final LockWait GRANTED = new LockWait(wait -> false);

    private final Predicate<LockWait> withdrawal;
    private final CompletableFuture<Void> future = new CompletableFuture<>();

    /** The circle that this request was part of, if it was chosen to end it. Guarded by {@link LockTable}. */
    private @Nullable List<DeadlockException.Member> cycle;

    private volatile boolean withdrawn;

    /** Whether this is the wait of a write outside of transactions, and no lock blocks that write any more. */
    private volatile boolean passed;

    /** {@code withdrawal} withdraws the request, unless it returns false. */
    LockWait(Predicate<LockWait> withdrawal) {
        this.withdrawal = withdrawal;
    }

    /** Whether the lock was granted at once, so that there is nothing to wait for. */
    public boolean isImmediate() {
        return this == GRANTED;
    }

    /**
     * Completed when the lock is granted. It fails with a {@link DeadlockException} if this transaction has to give
     * way, and with a {@link CancellationException} after {@link #cancel} and {@link LockTable#releaseAll}. Completing
     * or cancelling the future itself does not withdraw the request.
     */
    public CompletableFuture<Void> future() {
        return isImmediate() ? CompletableFuture.completedFuture(null) : future;
    }

    /**
     * Withdraws the request, for example after a timeout.
     *
     * @return false if it was too late: the request was already granted or refused, and {@link #future} says which
     */
    public boolean cancel() {
        return withdrawal.test(this);
    }

    void fail(List<DeadlockException.Member> circle) {
        this.cycle = circle;
    }

    void pass() {
        this.passed = true;
    }

    /**
     * Whether a write outside of transactions is still queued. This becomes false before the next lock on its keys is
     * granted, while the future may complete later.
     */
    boolean blocksWrite() {
        return !isImmediate() && !passed && !withdrawn;
    }

    void withdraw() {
        this.withdrawn = true;
    }

    /** Tells the waiting transaction. Runs its code, so the caller may hold no monitor. */
    void complete() {
        if (cycle != null) {
            future.completeExceptionally(new DeadlockException(cycle));
        } else if (withdrawn) {
            future.completeExceptionally(new CancellationException("the request for a lock was withdrawn"));
        } else {
            future.complete(null);
        }
    }
}
