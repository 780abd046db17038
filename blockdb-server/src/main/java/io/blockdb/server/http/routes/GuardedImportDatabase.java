package io.blockdb.server.http.routes;

import io.blockdb.db.IndexInfo;
import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportDatabase;
import io.blockdb.rows.OperationLine;
import io.blockdb.server.ledgers.LedgerTarget;
import io.blockdb.server.ledgers.ReportService;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.Moment;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The database that an import uses, with the rights of the caller.
 *
 * <p>Threading: one thread at a time.
 *
 * @param values counts the stored values of the last moment that was read
 */
record GuardedImportDatabase(AccessGuard guard, ReportService reports, MemoryBudget.Account values)
        implements ImportDatabase {
    /** The import's own memory has room for a batch of these. */
    private static final int SMALL_VALUE = 4 << 10;

    /** Fails if the caller may not write a batch. The lines of an export name their own tables, and create them. */
    void checkRights(ImportBatch batch) throws IOException {
        if (batch.table() != null) {
            guard.now().requireAdmin();
        }
        for (var table :
                batch.operations().stream().map(OperationLine::table).distinct().toList()) {
            guard.store().check(table, true);
        }
    }

    /** The time from which lifetimes count, in microseconds. */
    long time() throws IOException {
        return guard.store().expiryAfter(Duration.ZERO);
    }

    @Override
    public Store store() {
        return guard.store();
    }

    @Override
    public Moment read(ReadPoint at) throws IOException {
        values.close();
        return Task.await(guard.store().read(at.announcing(length -> {
            if (length > SMALL_VALUE) {
                values.take(length, "a stored value");
            }
        })));
    }

    /** Shards have no unique indexes, and an import asks for no others. */
    @Override
    public List<IndexInfo> indexes() throws IOException {
        return spansShards() ? List.of() : reports.indexes(new LedgerTarget(guard, 0, false));
    }

    @Override
    public boolean spansShards() throws IOException {
        return guard.store().ledgers().size() > 1;
    }
}
