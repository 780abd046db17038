package io.blockdb.text;

import io.blockdb.base.TableName;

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
}
