package io.blockdb.server.http;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.db.Transaction;
import io.blockdb.proof.ShardLayout;
import io.blockdb.server.node.NodeShards;
import io.blockdb.shards.Committed;
import io.blockdb.shards.ShardTransaction;
import io.blockdb.shards.Shards;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A client's transaction on all shards.
 *
 * @param locks a transaction of shard 0 that writes nothing. It holds the locks for the keys of all shards, so one member
 *     sees every deadlock
 */
record SpreadTransaction(NodeShards shards, ShardTransaction transaction, Transaction locks)
        implements ServedTransaction {
    @Override
    public @Nullable Entry find(TableName table, byte[] key) throws IOException {
        ShardLayout layout = shards.all().layout();
        ShardTransaction.Entry entry = transaction.find(table, key);
        return entry == null
                ? null
                : new Entry(
                        entry.revision(),
                        layout.ledger(layout.shardOf(table, key)).toString(),
                        entry.block());
    }

    @Override
    public void scan(TableName table, KeyRange range, Visitor visitor) throws IOException {
        try (ShardTransaction.Scan scan = transaction.scan(table, range)) {
            Revision entry = scan.next();
            while (entry != null && visitor.take(entry)) {
                entry = scan.next();
            }
        }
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
        return locks.lockAsync(table, key);
    }

    @Override
    public CompletableFuture<@Nullable Committed> commit(Executor threads) throws IOException {
        Shards all = shards.writable();
        return all.<@Nullable Committed>start(() -> {
            try (locks) {
                transaction
                        .written()
                        .forEach(entry ->
                                locks.lockAsync(entry.table(), entry.key()).join());
                io.blockdb.shards.Committed written = transaction.commit();
                locks.commit();
                return written == null
                        ? null
                        : new Committed(
                                written.commit(),
                                all.layout().ledger(written.home()).toString());
            }
        });
    }

    @Override
    public void rollback() {
        locks.rollback();
    }
}
