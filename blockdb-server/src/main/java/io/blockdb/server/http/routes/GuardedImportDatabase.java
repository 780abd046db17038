package io.blockdb.server.http.routes;

import io.blockdb.base.Author;
import io.blockdb.db.IndexInfo;
import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportDatabase;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.server.admin.ReportService;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.service.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The database as an HTTP import sees it, restricted to the caller's permissions.
 *
 * <p>Threading: not thread-safe.
 */
record GuardedImportDatabase(AccessGuard guard, Author onBehalfOf, ReportService reports) implements ImportDatabase {

    /**
     * Throws if the caller lacks permission to write a batch. Each line is checked, because lines of an export name
     * their own tables. Creating a table requires an admin.
     */
    void checkRights(ImportBatch batch) throws IOException {
        TableLine created = batch.table();
        if (created != null && !guard.now().isAdmin() && !hasTable(created)) {
            guard.now().requireAdmin();
        }
        for (var table :
                batch.operations().stream().map(OperationLine::table).distinct().toList()) {
            guard.store().check(table, true);
        }
    }

    /** Returns the time from which TTLs are counted, in microseconds since the Unix epoch. */
    long time() throws IOException {
        return guard.store().expiryAfter(Duration.ZERO);
    }

    @Override
    public Store store() {
        return guard.store();
    }

    /**
     * Returns the secondary indexes, or none for a sharded database. An import needs only unique indexes, which shards
     * do not support.
     */
    @Override
    public List<IndexInfo> indexes() throws IOException {
        return spansShards() ? List.of() : reports.indexes(new LedgerTarget(guard, 0, false));
    }

    @Override
    public boolean spansShards() throws IOException {
        return guard.store().ledgers().size() > 1;
    }
}
