package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Condition;
import io.blockdb.db.ErasedException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.db.Transaction;
import io.blockdb.db.TransactionScan;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Adapts a {@link Transaction} on one ledger in this process to the {@link Tx} interface. */
record LocalTx(Replica replica, BlockDb db, Transaction transaction) implements Tx {
    @Override
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        Revision revision = transaction.find(table, key);
        return revision == null ? null : LocalSnapshot.entry(replica, db, revision, detail);
    }

    @Override
    public ScanCursor scan(TableName table, KeyRange range, EntryDetail detail) throws IOException {
        TransactionScan scan = transaction.scan(table, range);
        return new ScanCursor() {
            @Override
            public boolean next() throws IOException {
                return scan.next();
            }

            @Override
            public byte[] key() {
                return scan.key();
            }

            @Override
            public long sequence() throws IOException {
                return scan.revision().sequence();
            }

            @Override
            public Entry entry() throws IOException {
                return LocalSnapshot.entry(replica, db, scan.revision(), detail);
            }

            @Override
            public void close() {
                scan.close();
            }
        };
    }

    @Override
    public void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException {
        transaction.put(table, key, value, expiresAt);
    }

    @Override
    public void delete(TableName table, byte[] key) throws IOException {
        transaction.delete(table, key);
    }

    @Override
    public CompletableFuture<Void> lock(TableName table, byte[] key, Executor executor) {
        return Task.after(Task.start(() -> transaction.lockAsync(table, key)), executor, () -> {
            try {
                byte[] unused = transaction.getForUpdate(table, key);
            } catch (ErasedException e) {
                // The lock was still acquired. The caller's subsequent read reports the erasure.
            }
            return CompletableFuture.completedFuture(null);
        });
    }

    @Override
    public CompletableFuture<@Nullable WriteResult> commit(
            List<Condition.Unchanged> permissionChecks, Executor callbackExecutor) throws IOException {
        replica.checkRoom();
        return LocalStore.explained(
                        replica, db, transaction.expect(permissionChecks).commitAsync(callbackExecutor))
                .thenApply(commit -> commit == null ? null : new WriteResult(commit, LocalStore.ledgerOf(db), null));
    }

    @Override
    public void rollback() {
        transaction.rollback();
    }
}
