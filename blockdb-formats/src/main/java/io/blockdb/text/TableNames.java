package io.blockdb.text;

import io.blockdb.base.TableName;

/** Reads the name of a table that a user has written. */
public final class TableNames {
    private TableNames() {}

    /** The table of that name. */
    public static TableName parse(String name) {
        try {
            return TableName.of(name);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    /** The table of that name, which must not be a system table. */
    public static TableName parseWritable(String name) {
        TableName table = parse(name);
        if (table.isSystem()) {
            throw new UsageException("table '" + name + "': names that begin with _ are reserved, and read-only");
        }
        return table;
    }
}
