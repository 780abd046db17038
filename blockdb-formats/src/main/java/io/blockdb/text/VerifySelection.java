package io.blockdb.text;

import io.blockdb.base.TableName;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Detects a verification that succeeded only because the table or key that it was limited to does not exist.
 *
 * <p>The lookup follows the verification, so that a corrupt index is reported as corruption, not as a missing key.
 */
public final class VerifySelection {
    /** The start of each message. The command line recognises a server's rejection by it. */
    public static final String NOTHING_VERIFIED = "nothing was verified: ";

    /** Opens a snapshot of the verified database. */
    public interface SnapshotSource {
        StoreSnapshot open() throws IOException;
    }

    private VerifySelection() {}

    /**
     * Returns a message that names the missing table or key, or null if the report stands. A table that exists but
     * has no entries in the verified blocks is not missing.
     */
    public static @Nullable String missing(VerifyScope scope, VerifyReport report, SnapshotSource database)
            throws IOException {
        TableName table = scope.table();
        if (table == null || !report.valid() || report.entries() > 0) {
            return null;
        }
        byte[] key = scope.key();
        if (key != null && scope.fromHeight() == 0 && !scope.quick()) {
            return missingKey(table, key);
        }
        if (key != null) {
            return database.open().history(table, key, 0, 1, 1).revisions().isEmpty() ? missingKey(table, key) : null;
        }
        boolean exists = TableNames.isBuiltIn(table)
                || database.open().tables(false).stream()
                        .anyMatch(each -> each.info().name().equals(table));
        return exists ? null : NOTHING_VERIFIED + "there is no table '" + table + "'";
    }

    private static String missingKey(TableName table, byte[] key) {
        return NOTHING_VERIFIED + "table '" + table + "' has no record with the key '" + Text.shown(key) + "'";
    }
}
