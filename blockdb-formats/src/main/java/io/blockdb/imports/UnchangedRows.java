package io.blockdb.imports;

import io.blockdb.db.Revision;
import io.blockdb.imports.rows.OperationLine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the operations that would change nothing in a versioned table: puts of the current value and expiry time, and
 * deletes of absent keys. Write-once tables need no such lookup, because the database itself detects repeated puts
 * there.
 *
 * <p>Not thread-safe.
 */
final class UnchangedRows {
    private final ImportDatabase db;
    private final TablePolicies policies;

    UnchangedRows(ImportDatabase db, TablePolicies policies) {
        this.db = db;
        this.policies = policies;
    }

    /**
     * Returns the list indexes, in ascending order, of the operations that would change nothing in a versioned table.
     */
    List<Integer> find(List<OperationLine> operations) throws IOException {
        List<Integer> versionedIndexes = new ArrayList<>();
        for (int i = 0; i < operations.size(); i++) {
            if (policies.isVersioned(operations.get(i).table())) {
                versionedIndexes.add(i);
            }
        }
        if (versionedIndexes.isEmpty()) {
            return versionedIndexes;
        }
        List<Boolean> same = NewestRevisions.of(
                db.now(), versionedIndexes.stream().map(operations::get).toList(), UnchangedRows::isUnchanged);
        List<Integer> unchanged = new ArrayList<>();
        for (int i = 0; i < versionedIndexes.size(); i++) {
            if (same.get(i)) {
                unchanged.add(versionedIndexes.get(i));
            }
        }
        return unchanged;
    }

    private static boolean isUnchanged(OperationLine operation, @Nullable Revision newest) {
        if (newest == null) {
            return operation.delete();
        }
        return !operation.delete()
                && newest.expiresAt() == operation.expiresAt()
                && Arrays.equals(newest.value(), operation.value());
    }
}
