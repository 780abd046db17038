package io.blockdb.cli.backend;

import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.service.Tx;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The database of a session while a transaction is open. All commands run in the transaction.
 *
 * <p>Threading: one thread at a time.
 */
public final class TransactionDatabaseProvider implements DatabaseProvider {
    private final DatabaseProvider outside;
    private final Tx transaction;
    private @Nullable String failedAt;

    private TransactionDatabaseProvider(DatabaseProvider outside, Tx transaction) {
        this.outside = outside;
        this.transaction = transaction;
    }

    /** Begins a transaction in the given way. */
    public static TransactionDatabaseProvider begin(DatabaseProvider outside, Work<Tx> begin) throws IOException {
        return new TransactionDatabaseProvider(outside, outside.writing(begin));
    }

    /** The database without the transaction. */
    public DatabaseProvider outside() {
        return outside;
    }

    public Tx transaction() {
        return transaction;
    }

    /** Notes the place in a script at which a write may have been lost. The first one counts. */
    public void failAt(String location) {
        failedAt = failedAt == null ? location : failedAt;
    }

    /** Null if the transaction may be committed. */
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

    /** An import remembers how far it came, which would be wrong after a rollback. */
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
