package io.blockdb.imports;

import io.blockdb.base.TableName;
import io.blockdb.db.find.ValueRule;
import io.blockdb.imports.rows.OperationLine;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts the puts that the rules of their tables would refuse.
 *
 * <p>Threading: one thread at a time.
 */
public final class RuleViolationCounter {
    private final Map<TableName, ValueRule> rules = new HashMap<>();
    private final Map<TableName, Long> counts = new TreeMap<>();

    /**
     * Gives a table its rule.
     *
     * @throws IllegalArgumentException if the condition cannot be read
     */
    public void require(TableName table, String condition) {
        rules.put(table, new ValueRule(table, condition));
    }

    /** Compares a put with the rule of its table. */
    public void add(OperationLine put) {
        ValueRule rule = rules.get(put.table());
        if (rule != null && rule.violation(put.value()) != null) {
            counts.merge(put.table(), 1L, Long::sum);
        }
    }

    /** The tables that have violations, sorted by name, and how many each has. */
    public Map<TableName, Long> counts() {
        return Collections.unmodifiableMap(counts);
    }
}
