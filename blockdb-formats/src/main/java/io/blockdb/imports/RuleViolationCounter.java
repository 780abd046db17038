package io.blockdb.imports;

import io.blockdb.base.TableName;
import io.blockdb.db.find.ValueRule;
import io.blockdb.imports.rows.OperationLine;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts, for each table, the puts whose values violate the table's constraint.
 *
 * <p>Not thread-safe.
 */
public final class RuleViolationCounter {
    private final Map<TableName, ValueRule> rules = new HashMap<>();
    private final Map<TableName, Long> counts = new TreeMap<>();

    /**
     * Sets the constraint that a table's values are checked against.
     *
     * @throws IllegalArgumentException if the condition cannot be parsed
     */
    public void require(TableName table, String condition) {
        rules.put(table, new ValueRule(table, condition));
    }

    /** Checks a put against the constraint of its table, if there is one, and counts a violation. */
    public void add(OperationLine put) {
        ValueRule rule = rules.get(put.table());
        if (rule != null && rule.violation(put.value()) != null) {
            counts.merge(put.table(), 1L, Long::sum);
        }
    }

    /** Returns the number of violations for each table that has any, sorted by table name. */
    public Map<TableName, Long> counts() {
        return Collections.unmodifiableMap(counts);
    }
}
