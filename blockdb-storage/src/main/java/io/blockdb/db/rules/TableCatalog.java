package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.format.SystemTables;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The definitions of all created tables: an in-memory copy of the newest entries of {@code _tables}.
 *
 * <p>Threading: written under the commit lock, and read by any thread. A reader looks up one table at a time, so the
 * catalogue need not be consistent across tables. {@code ReadView.tables} gives a consistent list.
 */
public final class TableCatalog {
    private static final TableInfo SYSTEM = new TableInfo(SystemTables.FORMAT, TablePolicy.VERSIONED, false, true);
    private static final TableInfo CREDENTIALS =
            new TableInfo(SystemTables.CREDENTIALS, TablePolicy.VERSIONED, true, true);

    private final Map<TableName, TableInfo> declared = new ConcurrentHashMap<>();

    /** Returns a table's definition. A user table that was never created is write-once and not erasable. */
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

    /** Returns the definitions of the created tables by name. This is the live map, not a copy. */
    public Map<TableName, TableInfo> declared() {
        return declared;
    }

    /** Adds or replaces a table's definition, after an entry of {@code _tables}. */
    public void put(TableInfo info) {
        declared.put(info.name(), info);
    }
}
