package io.blockdb.server.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.BlockDb;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A transaction that a client has begun and not ended.
 *
 * <p>Threading: any thread. Only the request that has entered may use the transaction.
 */
final class OpenTransaction {
    private final String id;
    private final String author;
    private final BlockDb database;
    private final ServedTransaction transaction;
    private final boolean readOnly;

    /** Completed when the transaction has ended. */
    private final CompletableFuture<Void> end = new CompletableFuture<>();

    @GuardedBy("this")
    private boolean busy;

    @GuardedBy("this")
    private boolean committing;

    /** Why the transaction has to be aborted as soon as no request uses it, or null. */
    @GuardedBy("this")
    private @Nullable String doom;

    /** Memory that this transaction takes, in units of {@link OpenTransactions}. Changed by the request that has entered. */
    private int units;

    private long bytes;
    private int operations;

    /** @param author id of the principal that has begun it */
    OpenTransaction(String id, String author, BlockDb database, ServedTransaction transaction, boolean readOnly) {
        this.id = id;
        this.author = author;
        this.database = database;
        this.transaction = transaction;
        this.readOnly = readOnly;
    }

    String id() {
        return id;
    }

    String author() {
        return author;
    }

    BlockDb database() {
        return database;
    }

    ServedTransaction transaction() {
        return transaction;
    }

    /** Whether it only reads. Then it takes no memory that grows. */
    boolean readOnly() {
        return readOnly;
    }

    CompletableFuture<Void> end() {
        return end;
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
    synchronized boolean doom(String reason) {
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

    /** Counts a key that was read or written, with its value. */
    void count(int length, int bytesMax, int operationsMax) {
        if (bytes + length > bytesMax || operations == operationsMax) {
            throw new Problem(
                    Problem.Kind.TOO_LARGE,
                    "a transaction has at most " + operationsMax + " reads and writes, and " + bytesMax
                            + " bytes of keys and values");
        }
        bytes += length;
        operations++;
    }

    int units() {
        return units;
    }

    void addUnits(int more) {
        units += more;
    }
}
