package io.blockdb.server.transactions;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.GuardedTx;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A transaction that a client has begun and not ended.
 *
 * <p>Threading: any thread. Only the request that has entered may use the transaction.
 */
final class OpenTransaction {
    final String id;

    /** The id of the principal that has begun it. */
    final String author;

    /** {@link Node#openings} when it began. */
    final long openings;

    final GuardedTx transaction;
    final MeteredTx counted;

    /** Completed when the transaction has ended. */
    final CompletableFuture<Void> end = new CompletableFuture<>();

    @GuardedBy("this")
    private boolean busy;

    @GuardedBy("this")
    private boolean committing;

    /** Why the transaction has to be aborted as soon as no request uses it, or null. */
    @GuardedBy("this")
    private @Nullable String doom;

    OpenTransaction(String id, String author, long openings, GuardedTx transaction, MeteredTx counted) {
        this.id = id;
        this.author = author;
        this.openings = openings;
        this.transaction = transaction;
        this.counted = counted;
    }

    /**
     * Begins a request. Returns false if another one is in progress, or the transaction is to be aborted.
     *
     * @param toCommit whether the request commits the transaction
     */
    synchronized boolean enter(boolean toCommit) {
        if (busy || doom != null) {
            return false;
        }
        busy = true;
        committing = toCommit;
        return true;
    }

    /** Ends a request. Returns why the caller has to abort the transaction, or null. */
    synchronized @Nullable String leave() {
        committing = false;
        busy = doom != null;
        return doom;
    }

    /** Has the transaction aborted. Returns whether the caller must do it; otherwise the request in progress will. */
    synchronized boolean requestAbort(String reason) {
        if (doom != null) {
            return false;
        }
        doom = reason;
        boolean free = !busy;
        busy = true;
        return free;
    }

    /** Whether a commit is in progress. Then nobody can say how the transaction will end. */
    synchronized boolean isCommitting() {
        return committing;
    }
}
