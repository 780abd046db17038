package io.blockdb.cli.backend;

import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.service.Tx;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The provider that a session uses while a transaction is open, so that all commands run in that transaction.
 *
 * <p>Threading: not thread-safe.
 */
public final class TransactionDatabaseProvider implements DatabaseProvider {
    private final DatabaseProvider outside;
    private final Tx transaction;
    private @Nullable String failedAt;

    private TransactionDatabaseProvider(DatabaseProvider outside, Tx transaction) {
        this.outside = outside;
        this.transaction = transaction;
    }

    /**
     * Begins a transaction by running {@code begin} on the session's database, and returns a provider that works in
     * that transaction.
     */
    public static TransactionDatabaseProvider begin(DatabaseProvider outside, Work<Tx> begin) throws IOException {
        return new TransactionDatabaseProvider(outside, outside.writing(begin));
    }

    /** Returns the underlying provider, whose work runs outside the transaction. */
    public DatabaseProvider outside() {
        return outside;
    }

    public Tx transaction() {
        return transaction;
    }

    /**
     * Marks the transaction as failed, because a script's statement has failed and its write may be missing. Only the
     * first call takes effect.
     *
     * @param location the statement's position in the script, such as {@code line 7}
     */
    public void failAt(String location) {
        failedAt = failedAt == null ? location : failedAt;
    }

    /**
     * Returns the script location of the first failed statement, such as {@code line 7}, or null if the transaction may
     * be committed.
     */
    public @Nullable String failedAt() {
        return failedAt;
    }

    @Override
    public @Nullable Path directory() {
        return outside.directory();
    }

    @Override
    public <T> T reading(Work<T> work) throws IOException {
        return outside.reading(db -> work.with(new TransactionDatabase(db, transaction, true)));
    }

    @Override
    public <T> T writing(Work<T> work) throws IOException {
        return outside.reading(db -> work.with(new TransactionDatabase(db, transaction, false)));
    }

    @Override
    public <T> T signing(Work<T> work) throws IOException {
        return writing(work);
    }

    /** Always throws. A bulk import records its progress, which would be wrong after a rollback. */
    @Override
    public <T> T loading(Work<T> work) throws IOException {
        throw TransactionDatabase.refused();
    }

    @Override
    public DatabaseStatistics stats() throws IOException {
        return outside.stats();
    }

    @Override
    public VerifyReport verify(VerifyScope scope, VerifyProgress progress) throws IOException {
        return outside.verify(scope, progress);
    }
}
