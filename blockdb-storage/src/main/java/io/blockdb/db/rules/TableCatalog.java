package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.format.SystemTables;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The properties of all created tables: the newest entries of {@code _tables}, kept in memory.
 *
 * <p>Threading: written by the committer, read by any thread. A reader looks up one table at a time, so the catalog
 * need not be consistent across tables; {@code View.tables} is.
 */
public final class TableCatalog {
    private static final TableInfo SYSTEM = new TableInfo(SystemTables.FORMAT, TablePolicy.VERSIONED, false, true);
    private static final TableInfo CREDENTIALS =
            new TableInfo(SystemTables.CREDENTIALS, TablePolicy.VERSIONED, true, true);

    private final Map<TableName, TableInfo> declared = new ConcurrentHashMap<>();

    /** The properties of a table, whether it was created or not. */
    public TableInfo of(TableName table) {
        if (table.isSystem()) {
            return table.isWithheld() ? CREDENTIALS : SYSTEM;
        }
        TableInfo info = declared.get(table);
        return info != null ? info : undeclared(table);
    }

    public static TableInfo undeclared(TableName table) {
        return new TableInfo(table, TablePolicy.WRITE_ONCE, false, false);
    }

    /** The tables that were created; not a copy. */
    public Map<TableName, TableInfo> declared() {
        return declared;
    }

    /** Applies an entry of {@code _tables}. */
    public void put(TableInfo info) {
        declared.put(info.name(), info);
    }
}
