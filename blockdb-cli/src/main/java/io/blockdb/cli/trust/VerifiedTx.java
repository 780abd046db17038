package io.blockdb.cli.trust;

import io.blockdb.base.TableName;
import io.blockdb.cli.options.CliSession;
import io.blockdb.client.OutcomeUnknownException;
import io.blockdb.client.ProvedCommit;
import io.blockdb.client.trust.WriteCheck;
import io.blockdb.client.wire.Write;
import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A transaction with {@code --verified}. It records each write that it sends, and its commit succeeds only if the
 * ledger proves those writes.
 */
record VerifiedTx(Tx plain, String id, CliSession session, CheckedDatabase checked, WriteCheck check) implements Tx {
    @Override
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        return plain.get(table, key, detail);
    }

    @Override
    public ScanCursor scan(TableName table, KeyRange range, EntryDetail detail) throws IOException {
        return plain.scan(table, range, detail);
    }

    @Override
    public void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException {
        plain.put(table, key, value, expiresAt);
        check.sent(new Write(table, key, value, 0, expiresAt, null));
    }

    @Override
    public void delete(TableName table, byte[] key) throws IOException {
        plain.delete(table, key);
        check.sent(new Write(table, key, null, 0, 0, null));
    }

    @Override
    public CompletableFuture<Void> lock(TableName table, byte[] key, Executor threads) {
        return plain.lock(table, key, threads);
    }

    /**
     * Commits, and blocks until the commit is verified. The future holds the location of the first new entry, or null
     * if the transaction added none.
     */
    @Override
    public CompletableFuture<@Nullable WriteResult> commit(
            List<Condition.Unchanged> permissionChecks, Executor callbackExecutor) throws IOException {
        WriteResult unused = Task.await(plain.commit(permissionChecks, callbackExecutor));
        ProvedCommit proved;
        try {
            proved = check.transaction(id).orElse(null);
        } catch (OutcomeUnknownException e) {
            throw CheckedDatabase.unproved(session, e);
        }
        if (proved == null) {
            return CompletableFuture.completedFuture(null);
        }
        if (proved.entries().isEmpty()) {
            VerifiedWrite.print(session, checked, "The ledger needs no entry for what was sent", proved);
            return CompletableFuture.completedFuture(null);
        }
        WriteResult result = VerifiedWrite.report(session, checked, proved);
        return CompletableFuture.completedFuture(proved.existing() ? null : result);
    }

    @Override
    public void rollback() {
        plain.rollback();
    }
}
