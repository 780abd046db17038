package io.blockdb.locks;

import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A handle for a lock request that may have to wait. Waiting occupies no thread: the future is completed by the thread
 * that releases the last conflicting lock.
 */
public final class LockWait {
    /** The shared handle for all requests that are granted at once. */
    static final LockWait GRANTED = new LockWait(wait -> false);

    private final Predicate<LockWait> withdrawal;
    private final CompletableFuture<Void> future = new CompletableFuture<>();

    /**
     * The deadlock cycle, if this request was chosen as its victim; otherwise null. Guarded by the monitor of the
     * {@link LockTable}.
     */
    private @Nullable List<DeadlockException.Member> cycle;

    private volatile boolean withdrawn;

    /** Whether this wait belongs to a non-transactional write that is no longer blocked. */
    private volatile boolean passed;

    /**
     * Creates the handle for a waiting request.
     *
     * @param withdrawal withdraws the request, and returns false if it is no longer waiting
     */
    LockWait(Predicate<LockWait> withdrawal) {
        this.withdrawal = withdrawal;
    }

    /** Returns whether the lock was granted at once, so that there is nothing to wait for. */
    public boolean isImmediate() {
        return this == GRANTED;
    }

    /**
     * Returns a future that completes when the lock is granted. It fails with a {@link DeadlockException} if this
     * transaction is a deadlock victim, and with a {@link CancellationException} after {@link #cancel} or
     * {@link LockTable#releaseAll}. Completing or cancelling the future itself does not withdraw the request.
     */
    public CompletableFuture<Void> future() {
        return isImmediate() ? CompletableFuture.completedFuture(null) : future;
    }

    /**
     * Withdraws the lock request, for example after a timeout.
     *
     * @return false if the request was already granted or rejected; {@link #future} shows which
     */
    public boolean cancel() {
        return withdrawal.test(this);
    }

    void fail(List<DeadlockException.Member> cycle) {
        this.cycle = cycle;
    }

    void pass() {
        this.passed = true;
    }

    /**
     * Returns whether this wait's non-transactional write is still queued. The result becomes false before the next
     * lock on the write's keys is granted, whereas the future may complete later.
     */
    boolean blocksWrite() {
        return !isImmediate() && !passed && !withdrawn;
    }

    void withdraw() {
        this.withdrawn = true;
    }

    /**
     * Completes the future with the request's outcome. This runs the waiter's callbacks, so the caller must not hold a
     * monitor.
     */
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
