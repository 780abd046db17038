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
import io.blockdb.db.find.TimeConversions;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _rules}, which stores each table's constraint, keyed by table name. One more key says whether
 * tables can be created implicitly by a write. This class never evaluates a constraint: the proposer does, and attaches
 * a {@link Batch.RuleCheck}.
 */
public final class RulesTable extends SystemTable {
    /** The lowest feature version that supports {@code _rules}. */
    public static final int LEVEL = 9;

    /**
     * The key of the setting that says whether a table accepts writes without having been created. No user table can
     * have this name.
     */
    public static final byte[] IMPLICIT = "_implicit".getBytes(UTF_8);

    @Override
    TableName name() {
        return SystemTables.RULES;
    }

    /** Returns the lowest feature version that supports a constraint. */
    static int levelOf(String condition) {
        return TimeConversions.needsLevel(condition) ? TimeConversions.LEVEL : LEVEL;
    }

    public static byte[] key(TableName table) {
        return table.toString().getBytes(UTF_8);
    }

    /**
     * Returns the constraint expression in a value of {@code _rules}, or an empty string if there is no constraint. A
     * null value means that the table never had one.
     */
    public static String condition(byte @Nullable [] value) throws CorruptionException {
        String condition = value == null ? "" : SystemTables.parse(value).get("require");
        if (condition == null) {
            throw new CorruptionException(SystemTables.RULES.toString(), 0, 0, "a rule lacks the field 'require'");
        }
        return condition;
    }

    /**
     * Parses the value of {@link #IMPLICIT}, and returns whether implicit tables are allowed. A null value means that
     * it was never set, which allows them.
     */
    public static boolean allowsImplicit(byte @Nullable [] value) throws CorruptionException {
        String allowed = value == null ? "true" : SystemTables.parse(value).get("allowed");
        if (!"true".equals(allowed) && !"false".equals(allowed)) {
            throw new CorruptionException(
                    SystemTables.RULES.toString(), 0, 0, "_implicit: expected true or false, found " + allowed);
        }
        return "true".equals(allowed);
    }

    /**
     * Returns the table that a put or delete writes if that table was never created and is not {@code default}.
     * Otherwise returns null.
     */
    static @Nullable TableName implicitTable(Operation operation, SystemRules rules) {
        TableName table = operation instanceof Operation.Put put
                ? put.table()
                : operation instanceof Operation.Delete delete ? delete.table() : TableName.DEFAULT;
        return table.equals(TableName.DEFAULT) || rules.table(table).declared() ? null : table;
    }

    /**
     * Checks that a batch writes only to created tables, if implicit tables are disabled.
     *
     * @throws RefusedException if it writes to another table
     */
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

    /**
     * Checks the result of the constraint check that the proposer attached to a batch.
     *
     * @throws RefusedException if a table's constraint has changed since that check, or a value violated a constraint
     */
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
    byte[] valueOf(SystemOperation op) {
        return SystemTables.json(out -> {
            if (op.operation() instanceof Operation.SetRule set) {
                out.writeStringField("require", set.condition());
            } else {
                out.writeBooleanField("allowed", ((Operation.SetImplicitTables) op.operation()).allowed());
            }
        });
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        int level = op.rules().batchLevel();
        int needed = op.operation() instanceof Operation.SetRule set ? levelOf(set.condition()) : LEVEL;
        if (level < needed) {
            throw op.refuse(Reason.LEVEL_CONFLICT, levelProblem(needed, level));
        }
        if (op.operation() instanceof Operation.SetRule set) {
            op.requireTable(set.table());
        }
        byte[] value = valueOf(op);
        DecisionView.CurrentEntry current = op.current();
        return current != null && op.isValue(current, value) ? op.exists() : op.adds(value);
    }

    private static String levelProblem(int needed, int level) {
        return "_rules needs level " + needed + " of the rules, found " + level;
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        int needed = LEVEL;
        if (Arrays.equals(leaf.key(), IMPLICIT)) {
            boolean unused = allowsImplicit(value);
        } else {
            needed = levelOf(condition(value));
        }
        return history.level < needed && history.isWhole ? levelProblem(needed, history.level) : null;
    }
}
