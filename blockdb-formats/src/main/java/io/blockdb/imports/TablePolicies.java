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
 * Caches which tables are versioned, so that an import lists the database's tables only once.
 *
 * <p>Not thread-safe.
 */
public final class TablePolicies {
    private final ImportDatabase db;
    private @Nullable Set<TableName> versioned;

    public TablePolicies(ImportDatabase db) {
        this.db = db;
    }

    /** Invalidates the cache. Call this whenever a table is created. */
    public void forget() {
        versioned = null;
    }

    /** Returns whether the table is versioned. Also returns true if the user lacks permission to list the tables. */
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
