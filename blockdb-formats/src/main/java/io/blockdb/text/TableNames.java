package io.blockdb.text;

import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;

/** Parses table names from user input, and reports invalid ones as usage errors. */
public final class TableNames {
    private TableNames() {}

    /** Parses a table name. Throws a {@link UsageException} if it is invalid. */
    public static TableName parse(String name) {
        try {
            return TableName.of(name);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Parses the name of a table to write to. Throws a {@link UsageException} if it is invalid or names a system table.
     */
    public static TableName parseWritable(String name) {
        TableName table = parse(name);
        if (table.isSystem()) {
            throw new UsageException("table '" + name + "': names that begin with _ are reserved, and read-only");
        }
        return table;
    }

    /** Returns whether every database has the table, even without entries: the default table, or a system table. */
    public static boolean isBuiltIn(TableName table) {
        return table.equals(TableName.DEFAULT)
                || SystemTables.KNOWN.contains(table)
                || table.equals(SystemTables.REQUESTS)
                || table.equals(SystemTables.PARTS);
    }
}
