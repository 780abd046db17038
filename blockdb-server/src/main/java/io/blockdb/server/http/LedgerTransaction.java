package io.blockdb.server.http;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.db.Transaction;
import io.blockdb.db.TransactionScan;
import io.blockdb.server.node.Node;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A client's transaction on the one ledger of a node. */
record LedgerTransaction(Node node, BlockDb database, Transaction transaction) implements ServedTransaction {
    @Override
    public @Nullable Entry find(TableName table, byte[] key) throws IOException {
        Revision revision = transaction.find(table, key);
        return revision == null
                ? null
                : new Entry(
                        revision,
                        Ledgers.id(database),
                        revision.sequence() < 0 ? null : database.blockOf(revision.sequence()));
    }

    @Override
    public void scan(TableName table, KeyRange range, Visitor visitor) throws IOException {
        try (TransactionScan scan = transaction.scan(table, range)) {
            boolean more = true;
            while (more && scan.next()) {
                more = visitor.take(scan.revision());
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
        return transaction
                .lockAsync(table, key)
                .thenRunAsync(
                        () -> {
                            try {
                                byte[] unused = transaction.getForUpdate(table, key);
                            } catch (IOException e) {
                                throw new CompletionException(e);
                            }
                        },
                        threads);
    }

    @Override
    public CompletableFuture<@Nullable Committed> commit(Executor threads) throws IOException {
        return node.commit(transaction, threads)
                .thenApply(commit -> commit == null ? null : new Committed(commit, Ledgers.id(database)));
    }

    @Override
    public void rollback() {
        transaction.rollback();
    }
}
