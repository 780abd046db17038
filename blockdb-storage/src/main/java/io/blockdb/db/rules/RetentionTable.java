package io.blockdb.db.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _retention}, which stores each table's {@link RetentionRule}, keyed by table name. The
 * minimum retention period can never be shortened.
 */
public final class RetentionTable extends SystemTable {
    /** The lowest feature version that supports {@code _retention}, {@code _holds} and {@code _sweeps}. */
    public static final int LEVEL = 6;

    @Override
    TableName name() {
        return SystemTables.RETENTION;
    }

    /** Returns the key under which {@code _retention} and {@code _sweeps} store a table's entry. */
    public static byte[] key(TableName table) {
        return table.toString().getBytes(UTF_8);
    }

    /**
     * Parses a value of {@code _retention}. Null means that the table has no entry, and gives
     * {@link RetentionRule#NONE}.
     */
    public static RetentionRule parse(byte @Nullable [] value) throws CorruptionException {
        if (value == null) {
            return RetentionRule.NONE;
        }
        Map<String, String> fields = SystemTables.parse(value);
        try {
            return new RetentionRule(
                    Duration.ofSeconds(Long.parseLong(String.valueOf(fields.get("keep")))),
                    Duration.ofSeconds(Long.parseLong(String.valueOf(fields.get("erase_after")))));
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(
                    SystemTables.RETENTION.toString(), 0, 0, "a rule does not parse: " + e.getMessage(), e);
        }
    }

    /** Returns a table's retention rule, including changes by earlier operations of the current batch. */
    static RetentionRule of(SystemOperation op, TableName table) throws IOException {
        return op.rules().batchLevel() < LEVEL
                ? RetentionRule.NONE
                : parse(op.value(SystemTables.RETENTION, key(table)));
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        return operation instanceof Operation.SetRetention set ? key(set.table()) : null;
    }

    @Override
    byte[] valueOf(SystemOperation op) throws IOException {
        RetentionRule rule = changed(op);
        return SystemTables.json(out -> {
            out.writeNumberField("keep", rule.keep().toSeconds());
            out.writeNumberField("erase_after", rule.eraseAfter().toSeconds());
        });
    }

    private static RetentionRule changed(SystemOperation op) throws IOException {
        Operation.SetRetention set = (Operation.SetRetention) op.operation();
        try {
            return set.appliedTo(of(op, set.table()));
        } catch (IllegalArgumentException e) {
            throw op.refuse(Reason.RETENTION_CONFLICT, "table '" + set.table() + "': " + e.getMessage());
        }
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        TableName table = ((Operation.SetRetention) op.operation()).table();
        requireLevel(op);
        op.requireTable(table);
        RetentionRule before = of(op, table);
        RetentionRule rule = changed(op);
        String problem = shorteningProblem(table, before, rule);
        if (problem != null) {
            throw op.refuse(Reason.RETENTION_CONFLICT, problem);
        }
        if (!rule.eraseAfter().isZero() && !op.rules().table(table).erasable()) {
            throw op.refuse(
                    Reason.RETENTION_CONFLICT,
                    "table '" + table + "' is not erasable, so its old values cannot be erased; make it erasable too");
        }
        return rule.equals(before) && op.current() != null ? op.exists() : op.adds(valueOf(op));
    }

    private static @Nullable String shorteningProblem(TableName table, RetentionRule before, RetentionRule after) {
        return after.keep().compareTo(before.keep()) < 0
                ? "table '" + table + "' keeps its values for " + RetentionRule.text(before.keep())
                        + ". That period can only grow, and cannot become " + RetentionRule.text(after.keep())
                : null;
    }

    static void requireLevel(SystemOperation op) {
        int level = op.rules().batchLevel();
        if (level < LEVEL) {
            throw op.refuse(
                    Reason.LEVEL_CONFLICT, "retention needs level " + LEVEL + " of the rules, which is " + level);
        }
    }

    /**
     * Returns an error message if an entry of {@code _retention}, {@code _holds} or {@code _sweeps} was written while
     * the feature version was too low for it, and otherwise null.
     */
    static @Nullable String checkLevel(EntryLeaf leaf, SystemTableHistory history) {
        return history.level < LEVEL && history.isWhole
                ? leaf.table() + " needs level " + LEVEL + " of the rules, found " + history.level
                : null;
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        String problem = checkLevel(leaf, history);
        if (problem != null || value == null) {
            return problem;
        }
        TableName table;
        try {
            table = TableName.of(new String(leaf.key(), UTF_8));
        } catch (IllegalArgumentException e) {
            return "_retention: the key is no table: " + e.getMessage();
        }
        RetentionRule rule = parse(value);
        return shorteningProblem(table, history.retention.set(table, rule, sequence), rule);
    }
}
