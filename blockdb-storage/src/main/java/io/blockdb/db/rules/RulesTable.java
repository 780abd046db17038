package io.blockdb.db.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TableRules;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * {@code _rules}: what each table requires of its values, keyed by its name, and whether tables must be created. No
 * condition is read here: see {@link Batch.RuleCheck}.
 */
public final class RulesTable extends SystemTable {
    /** The first level of the rules that has this table. */
    public static final int LEVEL = 9;

    /** The key that says whether a table that was not created takes writes. No table of a client has this name. */
    public static final byte[] IMPLICIT = "_implicit".getBytes(UTF_8);

    @Override
    TableName name() {
        return SystemTables.RULES;
    }

    public static byte[] key(TableName table) {
        return table.toString().getBytes(UTF_8);
    }

    /** The condition in a value, which is null for a table that never had one. Empty for none. */
    public static String condition(byte @Nullable [] value) throws CorruptionException {
        String condition = value == null ? "" : SystemTables.parse(value).get("require");
        if (condition == null) {
            throw new CorruptionException(SystemTables.RULES.toString(), 0, 0, "a rule lacks the field 'require'");
        }
        return condition;
    }

    /** Parses the value of {@link #IMPLICIT}, which is null if it was never set. */
    public static boolean allowsImplicit(byte @Nullable [] value) throws CorruptionException {
        String allowed = value == null ? "true" : SystemTables.parse(value).get("allowed");
        if (!"true".equals(allowed) && !"false".equals(allowed)) {
            throw new CorruptionException(
                    SystemTables.RULES.toString(), 0, 0, "_implicit: expected true or false, found " + allowed);
        }
        return "true".equals(allowed);
    }

    /** The table of a put or delete if it was not created, and is not {@code default}; otherwise null. */
    static @Nullable TableName implicitTable(Operation operation, SystemRules rules) {
        TableName table = operation instanceof Operation.Put put
                ? put.table()
                : operation instanceof Operation.Delete delete ? delete.table() : TableName.DEFAULT;
        return table.equals(TableName.DEFAULT) || rules.table(table).declared() ? null : table;
    }

    /** @throws RefusedException if a batch writes to a table that would have to be created */
    static void checkTables(Batch batch, SystemRules rules) throws IOException {
        List<Operation> operations = batch.operations();
        for (int i = 0; rules.batchLevel() >= LEVEL && i < operations.size(); i++) {
            TableName table = implicitTable(operations.get(i), rules);
            if (table != null) {
                DecisionView.CurrentEntry entry = rules.view().current(SystemTables.RULES, IMPLICIT);
                if (entry == null || allowsImplicit(rules.view().value(entry))) {
                    return;
                }
                throw TableRules.notCreated(
                        table,
                        IntStream.range(i, operations.size())
                                .filter(each -> Objects.equals(table, implicitTable(operations.get(each), rules)))
                                .boxed()
                                .toList());
            }
        }
    }

    /** @throws RefusedException if the proposer of a batch has missed a rule, or has found that a value fails one */
    static void checkValues(Batch batch, SystemRules rules) throws IOException {
        if (rules.batchLevel() < LEVEL) {
            return;
        }
        TableName checked = null;
        for (Operation operation : batch.operations()) {
            if (operation instanceof Operation.Put put && !Objects.equals(put.table(), checked)) {
                checked = put.table();
                DecisionView.CurrentEntry rule = rules.view().current(SystemTables.RULES, key(checked));
                if (rule != null && rule.sequence() >= batch.ruleCheck().entries()) {
                    throw new RefusedException(
                            Reason.TABLE_CHANGED,
                            List.of(),
                            "table '" + checked + "' has a new rule; the batch must be checked and proposed again");
                }
            }
        }
        if (!batch.ruleCheck().violations().isEmpty()) {
            throw new RefusedException(
                    Reason.RULE_VIOLATED, batch.ruleCheck().violations(), "a value fails the rule of its table");
        }
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        if (operation instanceof Operation.SetRule set) {
            return key(set.table());
        }
        return operation instanceof Operation.SetImplicitTables ? IMPLICIT : null;
    }

    @Override
    byte[] valueOf(SystemOperation question) {
        return SystemTables.json(out -> {
            if (question.operation() instanceof Operation.SetRule set) {
                out.writeStringField("require", set.condition());
            } else {
                out.writeBooleanField("allowed", ((Operation.SetImplicitTables) question.operation()).allowed());
            }
        });
    }

    @Override
    Finding decide(SystemOperation question) throws IOException {
        int level = question.rules().batchLevel();
        if (level < LEVEL) {
            throw question.refuse(Reason.LEVEL_CONFLICT, levelProblem(level));
        }
        if (question.operation() instanceof Operation.SetRule set) {
            question.requireTable(set.table());
        }
        byte[] value = valueOf(question);
        DecisionView.CurrentEntry current = question.current();
        return current != null && question.isValue(current, value) ? question.exists() : question.adds(value);
    }

    private static String levelProblem(int level) {
        return "_rules needs level " + LEVEL + " of the rules, found " + level;
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        if (Arrays.equals(leaf.key(), IMPLICIT)) {
            boolean unused = allowsImplicit(value);
        } else {
            String unused = condition(value);
        }
        return history.level < LEVEL && history.isWhole ? levelProblem(history.level) : null;
    }
}
