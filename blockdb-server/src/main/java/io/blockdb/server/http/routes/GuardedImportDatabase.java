package io.blockdb.server.http.routes;

import io.blockdb.base.Author;
import io.blockdb.db.IndexInfo;
import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportDatabase;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.server.admin.ReportService;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.service.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The database that an import uses, with the rights of the caller.
 *
 * <p>Threading: one thread at a time.
 */
record GuardedImportDatabase(AccessGuard guard, Author onBehalfOf, ReportService reports) implements ImportDatabase {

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
