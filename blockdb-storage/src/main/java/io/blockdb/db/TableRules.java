package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import java.util.List;
import java.util.Map;

/**
 * What a database requires of new writes.
 *
 * @param implicitTables whether a table that was not created takes writes
 * @param conditions for each table that has a rule, what its values must meet
 */
public record TableRules(boolean implicitTables, Map<TableName, String> conditions) {
    /** The rules of a new database. */
    public static final TableRules NONE = new TableRules(true, Map.of());

    /** Copies the map. */
    public TableRules {
        conditions = Map.copyOf(conditions);
    }

    /** The condition of a table; empty if it has none. */
    public String of(TableName table) {
        return conditions.getOrDefault(table, "");
    }

    /**
     * The refusal of operations on a table that was not created.
     *
     * @hidden
     */
    @Internal
    public static RefusedException notCreated(TableName table, List<Integer> operations) {
        return new RefusedException(
                RefusedException.Reason.NO_SUCH_TABLE,
                operations,
                "table '" + table
                        + "' was not created, and implicit tables are off: correct the name, or create the table");
    }
}
