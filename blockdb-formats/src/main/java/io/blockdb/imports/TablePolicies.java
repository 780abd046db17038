package io.blockdb.imports;

import io.blockdb.base.TableName;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which tables are versioned; the database is asked once.
 *
 * <p>Threading: one thread at a time.
 */
public final class TablePolicies {
    private final ImportDatabase db;
    private @Nullable Set<TableName> versioned;

    public TablePolicies(ImportDatabase db) {
        this.db = db;
    }

    /** Makes the next call ask the database again, after a table was created. */
    public void forget() {
        versioned = null;
    }

    /** Whether a table is versioned. Also true if the user may not list the tables. */
    public boolean isVersioned(TableName table) throws IOException {
        Set<TableName> known = versioned;
        if (known == null) {
            known = new HashSet<>();
            try {
                for (TableInfo info : db.tables()) {
                    if (info.policy() == TablePolicy.VERSIONED) {
                        known.add(info.name());
                    }
                }
            } catch (IOException | RuntimeException e) {
                if (ErrorCode.of(e) != ErrorCode.FORBIDDEN) {
                    throw e;
                }
                return true;
            }
            versioned = known;
        }
        return known.contains(table);
    }
}
