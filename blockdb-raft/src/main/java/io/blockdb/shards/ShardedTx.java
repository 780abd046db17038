package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.db.Transaction;
import io.blockdb.db.Transactions;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.Replica;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Tx} of a sharded database. It combines a {@link ShardTransaction}, which reads and commits, with a
 * transaction on shard 0 that holds the locks.
 */
final class ShardedTx implements Tx {
    private final Shards all;
    private final Replica first;
    private final ShardTransaction transaction;

    /**
     * A transaction on shard 0 that writes nothing and only holds the locks, for the keys of all shards. Every member
     * has a replica of shard 0.
     */
    private final Transaction locks;

    /**
     * Begins a transaction.
     *
     * @param first this member's replica of shard 0, which must have caught up with its leader
     */
    ShardedTx(Shards all, Replica first, Tx.Options options) throws IOException {
        String id = options.id();
        Transactions ofFirst = first.database().transactions();
        this.all = all;
        this.first = first;
        this.transaction = all.begin(id == null ? all.newId() : id, options.author(), options.readOnly());
        this.locks = options.readOnly() ? ofFirst.beginReadOnly() : id == null ? ofFirst.begin() : ofFirst.begin(id);
    }

    @Override
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        ShardTransaction.Entry found = transaction.find(table, key);
        return found == null
                ? null
                : CrossShardSnapshot.entry(all.reads(), first, found.revision(), found.block(), detail);
    }

    @Override
    public ScanCursor scan(TableName table, KeyRange range, EntryDetail detail) throws IOException {
        ShardTransaction.Scan scan = transaction.scan(table, range);
        return new ScanCursor() {
            private @Nullable Revision revision;

            @Override
            public boolean next() throws IOException {
                revision = scan.next();
                return revision != null;
            }

            @Override
            public byte[] key() {
                return Objects.requireNonNull(revision).key();
            }

            @Override
            public long sequence() {
                return Objects.requireNonNull(revision).sequence();
            }

            @Override
            public Entry entry() throws IOException {
                return CrossShardSnapshot.entry(all.reads(), first, Objects.requireNonNull(revision), null, detail);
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
    public CompletableFuture<Void> lock(TableName table, byte[] key, Executor threads) {
        return Task.start(() -> locks.lockAsync(table, key));
    }

    /**
     * Locks the written keys without blocking a thread, and then commits. The commit cannot validate permissions,
     * because they are stored in shard 0, and the shards' logs have no common order. The caller has just checked the
     * permissions, so they are rechecked only after a wait for locks.
     */
    @Override
    public CompletableFuture<@Nullable WriteResult> commit(
            List<Condition.Unchanged> permissions, Executor callbackExecutor) throws IOException {
        first.checkRoom();
        CompletableFuture<Void> locked = Task.start(() -> locks.lockWrites(transaction.written()));
        return (locked.isDone() ? locked : locked.thenCompose(granted -> all.confirmPermissions(permissions)))
                .thenCompose(permitted -> all.<@Nullable WriteResult>start(this::commitLocked))
                .whenComplete((written, failure) -> locks.close());
    }

    private @Nullable WriteResult commitLocked() throws IOException {
        ShardCommit committed = transaction.commit();
        locks.commit();
        return committed == null ? null : committed.in(all.layout());
    }

    @Override
    public void rollback() {
        locks.rollback();
    }
}
