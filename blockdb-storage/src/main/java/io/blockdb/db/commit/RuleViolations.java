package io.blockdb.db.commit;

import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.find.ValueRule;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.RulesTable;
import io.blockdb.db.state.LedgerState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The puts of a batch that violate the constraints ("rules") of their tables, according to this replica's current
 * state. The batch is proposed despite violations, because a constraint may change meanwhile, and the batch may repeat
 * an earlier one. Both are known only when the batch is applied.
 *
 * @param entries the ledger's entry count when the constraints were read; 0 if none of the tables has ever had a
 *     constraint
 * @param messages the error message of each violating put, by its index in the batch
 */
record RuleViolations(long entries, Map<Integer, String> messages) {
    private static final RuleViolations NO_RULES = new RuleViolations(0, Map.of());

    /** Checks the values of a batch's puts against the constraints of their tables, in the caller's thread. */
    static RuleViolations of(List<Operation> operations, LedgerState state) throws IOException {
        if (state.level() < RulesTable.LEVEL) {
            return NO_RULES;
        }
        long entries = state.entries();
        Map<TableName, List<Integer>> puts = new HashMap<>();
        for (int i = 0; i < operations.size(); i++) {
            if (operations.get(i) instanceof Operation.Put put) {
                puts.computeIfAbsent(put.table(), table -> new ArrayList<>()).add(i);
            }
        }
        Map<Integer, String> messages = new HashMap<>();
        boolean anyRule = false;
        for (Map.Entry<TableName, List<Integer>> table : puts.entrySet()) {
            byte[] key = RulesTable.key(table.getKey());
            IndexHit hit = state.index().get(SystemTables.RULES, key, entries - 1);
            anyRule |= hit != null;
            String condition = RulesTable.condition(
                    hit == null
                            ? null
                            : state.index().decode(SystemTables.RULES, key, hit).read(state.ledger()));
            if (!condition.isEmpty()) {
                ValueRule rule = new ValueRule(table.getKey(), condition);
                for (int number : table.getValue()) {
                    messages.compute(number, (i, none) -> rule.violation(((Operation.Put) operations.get(i)).value()));
                }
            }
        }
        return anyRule ? new RuleViolations(entries, messages) : NO_RULES;
    }

    /** Returns the result in the form that is attached to the batch, so that replicas need not evaluate constraints. */
    Batch.RuleCheck check() {
        return entries == 0
                ? Batch.RuleCheck.NONE
                : new Batch.RuleCheck(
                        entries, messages.keySet().stream().sorted().toList());
    }

    /**
     * Adds the details to a rejection for a constraint violation. The result has the message of the first violation,
     * and lists all puts with that same message. Any other rejection is returned unchanged.
     */
    RefusedException explained(RefusedException rejection) {
        if (rejection.reason() != RefusedException.Reason.RULE_VIOLATED) {
            return rejection;
        }
        String first =
                Objects.requireNonNull(messages.get(rejection.operations().get(0)));
        return new RefusedException(
                rejection.reason(),
                rejection.operations().stream()
                        .filter(number -> first.equals(messages.get(number)))
                        .toList(),
                first);
    }
}
