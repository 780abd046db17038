package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import java.util.List;
import java.util.Map;

/**
 * The constraints (rules) that a database enforces on new writes.
 *
 * @param implicitTables whether tables accept writes without having been created
 * @param conditions for each table that has a constraint, the condition that its values must satisfy
 */
public record TableRules(boolean implicitTables, Map<TableName, String> conditions) {
    /** The settings of a new database: implicit tables are allowed, and no table has a constraint. */
    public static final TableRules NONE = new TableRules(true, Map.of());

    /** Creates the rules with an unmodifiable copy of {@code conditions}. */
    public TableRules {
        conditions = Map.copyOf(conditions);
    }

    /** Returns a table's constraint, or an empty string if it has none. */
    public String of(TableName table) {
        return conditions.getOrDefault(table, "");
    }

    /**
     * Returns the exception that rejects the operations at the given indexes, because their table was never created and
     * implicit tables are disabled.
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
