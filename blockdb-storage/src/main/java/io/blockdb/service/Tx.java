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
 * A transaction on a {@link Store}. It is strictly serializable, and has the same limits as a {@link Transaction}. In a
 * sharded database, a read-write transaction's reads are guaranteed to be mutually consistent only if the transaction
 * goes on to commit.
 *
 * <p>Threading: not thread-safe.
 */
public interface Tx {
    /**
     * The options for beginning a transaction.
     *
     * @param id the id under which the ledger records the outcome, as in {@link Transactions#begin(String)}; null for
     *     none
     * @param author the author of the transaction's entries, or an empty string. A server uses only the end user and
     *     the reference from this string
     * @param readOnly whether the transaction only reads, in which case it may read any amount
     * @param consistency the consistency level of the initial snapshot. The commit is always validated against the
     *     newest state
     * @param verified whether the author will verify the commit. The author must then be able to tell where the
     *     transaction's entries begin in their block
     */
    record Options(@Nullable String id, String author, boolean readOnly, Consistency consistency, boolean verified) {
        /** Creates options for a transaction whose author will not verify the commit. */
        public Options(@Nullable String id, String author, boolean readOnly, Consistency consistency) {
            this(id, author, readOnly, consistency, false);
        }
    }

    /** Returns a key's newest entry, including the transaction's own uncommitted writes; null if the key is absent. */
    @Nullable
    Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException;

    /**
     * Opens an ascending cursor over the keys of a range, which the caller must close. The part of the range that is
     * actually read joins the read set, which the commit validates.
     */
    ScanCursor scan(TableName table, KeyRange range, EntryDetail detail) throws IOException;

    /**
     * Buffers a put of a key. See {@link Transaction#put(TableName, byte[], byte[], long)}.
     *
     * @param expiresAt the expiry time, in microseconds since the Unix epoch; 0 for no expiry
     */
    void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException;

    /** Buffers a delete of a key in a versioned table. See {@link Transaction#delete}. */
    void delete(TableName table, byte[] key) throws IOException;

    /**
     * Locks a key exclusively until the transaction ends. Once the future has completed, {@link #get} returns the key's
     * newest entry. The future fails for the same conflicts, deadlocks and timeouts as
     * {@link Transaction#getForUpdate}. In a cluster, the lock applies on every member if the transaction has an id,
     * and otherwise only on this member.
     *
     * @param executor continues the operation after it has had to wait
     */
    CompletableFuture<Void> lock(TableName table, byte[] key, Executor executor);

    /**
     * Commits the transaction. Once this method has returned, the transaction has ended, even if the future fails.
     *
     * @param permissionChecks conditions that the entries granting the author's permissions are unchanged; empty if
     *     there are none
     * @param callbackExecutor completes the future
     * @return a future whose result is null if nothing had to be written
     * @throws IOException if the commit was not attempted; the transaction is then still open
     */
    CompletableFuture<@Nullable WriteResult> commit(
            List<Condition.Unchanged> permissionChecks, Executor callbackExecutor) throws IOException;

    /** Discards the transaction's writes, and ends it. Does nothing if it has already ended. */
    void rollback();
}
