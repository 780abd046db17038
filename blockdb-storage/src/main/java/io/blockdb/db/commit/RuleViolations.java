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
 * The puts of a batch that fail the rules of their tables, as this replica knows them. The batch is proposed all the
 * same: only the ledger knows whether a rule is still the newest, and whether the batch repeats an earlier one.
 *
 * @param entries as in {@link Batch.RuleCheck}
 * @param messages by the numbers of the puts
 */
record RuleViolations(long entries, Map<Integer, String> messages) {
    private static final RuleViolations NO_RULES = new RuleViolations(0, Map.of());

    /** Checks the values, in the caller's thread. */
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

    /** What the batch tells the replicas. */
    Batch.RuleCheck check() {
        return entries == 0
                ? Batch.RuleCheck.NONE
                : new Batch.RuleCheck(
                        entries, messages.keySet().stream().sorted().toList());
    }

    /**
     * A refusal because of these violations gets the message of the first, and names all puts that have this message.
     */
    RefusedException explained(RefusedException refusal) {
        if (refusal.reason() != RefusedException.Reason.RULE_VIOLATED) {
            return refusal;
        }
        String first = Objects.requireNonNull(messages.get(refusal.operations().get(0)));
        return new RefusedException(
                refusal.reason(),
                refusal.operations().stream()
                        .filter(number -> first.equals(messages.get(number)))
                        .toList(),
                first);
    }
}
