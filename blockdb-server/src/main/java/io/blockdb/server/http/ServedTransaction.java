package io.blockdb.server.http;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.Commit;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.db.Transaction;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The reads and writes of a client's transaction, on one ledger or on all shards. The methods are those of {@link Transaction}.
 *
 * <p>Threading: one thread at a time.
 */
interface ServedTransaction {
    /** @param block null if the transaction itself has written the entry */
    record Entry(Revision revision, String ledger, @Nullable BlockInfo block) {}

    /** @param commit the batch that ends with the outcome */
    record Committed(Commit commit, String ledger) {}

    /** Takes the entries of a scan. Returns whether it wants more. */
    @FunctionalInterface
    interface Visitor {
        boolean take(Revision entry) throws IOException;
    }

    @Nullable
    Entry find(TableName table, byte[] key) throws IOException;

    void scan(TableName table, KeyRange range, Visitor visitor) throws IOException;

    void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException;

    void delete(TableName table, byte[] key) throws IOException;

    /** Locks a key. Afterwards {@link #find} returns its newest revision. */
    CompletableFuture<Void> lock(TableName table, byte[] key, Executor threads);

    /**
     * The future has null if nothing had to be written.
     *
     * @throws IOException if nothing was tried; the transaction is still open
     */
    CompletableFuture<@Nullable Committed> commit(Executor threads) throws IOException;

    void rollback();
}
