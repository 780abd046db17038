package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Transaction;
import io.blockdb.db.Transactions;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A transaction of a {@link Store}. It is strictly serializable, and has the limits of a {@link Transaction}. With
 * shards, what it has read fits together only if its commit succeeds, or if it was begun to read only.
 *
 * <p>Threading: one thread at a time.
 */
public interface Tx {
    /**
     * How a transaction begins.
     *
     * @param id null, or the id under which the ledger records its outcome, as in {@link Transactions#begin(String)}
     * @param author the author of its entries, or an empty string. A server takes only its end user and reference
     * @param readOnly whether it only reads. Then it may read any amount
     * @param consistency how current its first reads are. Its commit is checked against the newest state in any case
     * @param verified whether its author will verify the commit, and so must be able to see where it begins
     */
    record Options(@Nullable String id, String author, boolean readOnly, Consistency consistency, boolean verified) {
        /** A transaction whose commit nobody verifies. */
        public Options(@Nullable String id, String author, boolean readOnly, Consistency consistency) {
            this(id, author, readOnly, consistency, false);
        }
    }

    /** As {@link StoreSnapshot#get}, with the transaction's own writes. */
    @Nullable
    Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException;

    /** The present keys of a range, ascending. The commit depends on the part that was read. The caller closes them. */
    ScanCursor scan(TableName table, KeyRange range, EntryDetail detail) throws IOException;

    /** As {@link Transaction#put(TableName, byte[], byte[], long)}. */
    void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException;

    /** As {@link Transaction#delete}. */
    void delete(TableName table, byte[] key) throws IOException;

    /**
     * Locks a key until the transaction ends. Once the future has completed, {@link #get} returns the key's newest
     * entry. It fails as {@link Transaction#getForUpdate} does. In a cluster, the lock holds on every member if the
     * transaction has an id, and otherwise on this one.
     *
     * @param threads runs what follows a wait
     */
    CompletableFuture<Void> lock(TableName table, byte[] key, Executor threads);

    /**
     * Commits. The transaction has ended afterwards, also if the future fails.
     *
     * @param rights conditions on the entries that give the author its rights; empty if there are none
     * @param answers completes the future
     * @return a future with null if nothing had to be written
     * @throws IOException if nothing was tried; the transaction is still open
     */
    CompletableFuture<@Nullable WriteResult> commit(List<Condition.Unchanged> rights, Executor answers)
            throws IOException;

    /** Ends the transaction, and writes nothing. Does nothing if it has ended. */
    void rollback();
}
