package io.blockdb.imports;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The {@link ImportTarget} of a real import, as opposed to a dry run. It commits batches to the database, and tracks
 * which entries the import has written.
 */
public final class DatabaseTarget implements ImportTarget {
    private final ImportDatabase db;
    private final TablePolicies policies;
    private final Author onBehalfOf;
    private ImportedRange written;

    /**
     * Creates a target that writes on behalf of the given end user.
     *
     * @param written the entries that the import wrote before it was interrupted; an empty range for a new import
     */
    public DatabaseTarget(ImportDatabase db, ImportedRange written, Author onBehalfOf) {
        this.onBehalfOf = onBehalfOf;
        this.db = db;
        this.policies = new TablePolicies(db);
        this.written = written;
    }

    @Override
    public boolean create(TableLine table) throws IOException {
        policies.forget();
        try {
            return !db.define(new Operation.CreateTable(table.table(), table.policy(), table.erasable()))
                    .existing();
        } catch (IOException | RuntimeException e) {
            if (ErrorCode.of(e) == ErrorCode.FORBIDDEN && db.hasTable(table)) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public boolean isVersioned(TableName table) throws IOException {
        return policies.isVersioned(table);
    }

    @Override
    public List<Integer> unchanged(List<OperationLine> operations) throws IOException {
        return new UnchangedRows(db, policies).find(operations);
    }

    @Override
    public List<Boolean> write(ImportBatch batch) throws IOException {
        Commit commit = db.write(batch.writes().onBehalfOf(onBehalfOf));
        if (!commit.existing()) {
            written = written.and(commit);
            return List.of();
        }
        return IntStream.range(0, batch.operations().size())
                .mapToObj(i -> written.contains(commit, i))
                .toList();
    }

    @Override
    public List<Boolean> wrote(List<OperationLine> stored) throws IOException {
        return written.contains(db, stored);
    }
}
