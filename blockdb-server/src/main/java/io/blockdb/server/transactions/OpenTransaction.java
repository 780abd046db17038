package io.blockdb.server.transactions;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.GuardedTx;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client's interactive transaction that stays open between requests. It admits one request at a time, and defers an
 * abort until that request has finished.
 *
 * <p>Threading: thread-safe. Only the request for which {@link #enter} has succeeded may use the underlying
 * transaction.
 */
final class OpenTransaction {
    final String id;

    /** The id of the principal that began the transaction. */
    final String author;

    /**
     * The value of {@link Node#openings} when the transaction began. A different value means that the database has
     * since been reopened.
     */
    final long openings;

    final GuardedTx transaction;
    final MeteredTx counted;

    /** Completes when the transaction has ended, which cancels its timeout. */
    final CompletableFuture<Void> end = new CompletableFuture<>();

    @GuardedBy("this")
    private boolean busy;

    @GuardedBy("this")
    private boolean committing;

    /**
     * The reason for a requested abort, which happens as soon as no request is using the transaction; null if none was
     * requested.
     */
    @GuardedBy("this")
    private @Nullable String abortReason;

    OpenTransaction(String id, String author, long openings, GuardedTx transaction, MeteredTx counted) {
        this.id = id;
        this.author = author;
        this.openings = openings;
        this.transaction = transaction;
        this.counted = counted;
    }

    /**
     * Claims the transaction for a request. Returns false if another request is using it, or an abort has been
     * requested.
     *
     * @param toCommit whether the request commits the transaction
     */
    synchronized boolean enter(boolean toCommit) {
        if (busy || abortReason != null) {
            return false;
        }
        busy = true;
        committing = toCommit;
        return true;
    }

    /**
     * Releases the transaction after a request. If an abort was requested in the meantime, returns its reason, and the
     * caller must perform the abort; otherwise returns null.
     */
    synchronized @Nullable String leave() {
        committing = false;
        busy = abortReason != null;
        return abortReason;
    }

    /**
     * Requests that the transaction be aborted. Returns true if the caller must perform the abort, and false if the
     * request in progress or an earlier caller will.
     */
    synchronized boolean requestAbort(String reason) {
        if (abortReason != null) {
            return false;
        }
        abortReason = reason;
        boolean free = !busy;
        busy = true;
        return free;
    }

    /** Returns whether a commit is in progress, in which case the outcome is still undecided. */
    synchronized boolean isCommitting() {
        return committing;
    }
}
