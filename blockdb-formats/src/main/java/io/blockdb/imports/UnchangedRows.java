package io.blockdb.imports;

import io.blockdb.db.Revision;
import io.blockdb.imports.rows.OperationLine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the operations that would change nothing in a versioned table: puts of the newest value, and deletes of absent
 * keys. In write-once tables the database itself finds them.
 *
 * <p>Threading: one thread at a time.
 */
final class UnchangedRows {
    private final ImportDatabase db;
    private final TablePolicies policies;

    UnchangedRows(ImportDatabase db, TablePolicies policies) {
        this.db = db;
        this.policies = policies;
    }

    /** Returns the numbers of these operations in ascending order. */
    List<Integer> find(List<OperationLine> operations) throws IOException {
        List<Integer> numbers = new ArrayList<>();
        for (int i = 0; i < operations.size(); i++) {
            if (policies.isVersioned(operations.get(i).table())) {
                numbers.add(i);
            }
        }
        if (numbers.isEmpty()) {
            return numbers;
        }
        List<Boolean> same = NewestRevisions.of(
                db.now(), numbers.stream().map(operations::get).toList(), UnchangedRows::isUnchanged);
        List<Integer> unchanged = new ArrayList<>();
        for (int i = 0; i < numbers.size(); i++) {
            if (same.get(i)) {
                unchanged.add(numbers.get(i));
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
