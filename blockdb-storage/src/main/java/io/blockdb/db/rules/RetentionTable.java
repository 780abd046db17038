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

/** {@code _retention}: how long the values of a table stay, keyed by its name. The time to keep them never shrinks. */
public final class RetentionTable extends SystemTable {
    /** The first level of the rules that has this table, {@code _holds} and {@code _sweeps}. */
    public static final int LEVEL = 6;

    @Override
    TableName name() {
        return SystemTables.RETENTION;
    }

    /** The key of a table, here and in {@code _sweeps}. */
    public static byte[] key(TableName table) {
        return table.toString().getBytes(UTF_8);
    }

    /** Parses a value, which is null for a table without a rule. */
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

    /** The rule of a table, with the changes of the batch so far. */
    static RetentionRule of(SystemOperation question, TableName table) throws IOException {
        return question.rules().batchLevel() < LEVEL
                ? RetentionRule.NONE
                : parse(question.value(SystemTables.RETENTION, key(table)));
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        return operation instanceof Operation.SetRetention set ? key(set.table()) : null;
    }

    @Override
    byte[] valueOf(SystemOperation question) throws IOException {
        RetentionRule rule = changed(question);
        return SystemTables.json(out -> {
            out.writeNumberField("keep", rule.keep().toSeconds());
            out.writeNumberField("erase_after", rule.eraseAfter().toSeconds());
        });
    }

    private static RetentionRule changed(SystemOperation question) throws IOException {
        Operation.SetRetention set = (Operation.SetRetention) question.operation();
        try {
            return set.appliedTo(of(question, set.table()));
        } catch (IllegalArgumentException e) {
            throw question.refuse(Reason.RETENTION_CONFLICT, "table '" + set.table() + "': " + e.getMessage());
        }
    }

    @Override
    Finding decide(SystemOperation question) throws IOException {
        TableName table = ((Operation.SetRetention) question.operation()).table();
        requireLevel(question);
        question.requireTable(table);
        RetentionRule before = of(question, table);
        RetentionRule rule = changed(question);
        String shrinks = shrinks(table, before, rule);
        if (shrinks != null) {
            throw question.refuse(Reason.RETENTION_CONFLICT, shrinks);
        }
        if (!rule.eraseAfter().isZero() && !question.rules().table(table).erasable()) {
            throw question.refuse(
                    Reason.RETENTION_CONFLICT,
                    "table '" + table + "' is not erasable, so its old values cannot be erased; make it erasable too");
        }
        return rule.equals(before) && question.current() != null ? question.exists() : question.adds(valueOf(question));
    }

    private static @Nullable String shrinks(TableName table, RetentionRule before, RetentionRule after) {
        return after.keep().compareTo(before.keep()) < 0
                ? "table '" + table + "' keeps its values for " + RetentionRule.text(before.keep())
                        + ". That period can only grow, and cannot become " + RetentionRule.text(after.keep())
                : null;
    }

    static void requireLevel(SystemOperation question) {
        int level = question.rules().batchLevel();
        if (level < LEVEL) {
            throw question.refuse(
                    Reason.LEVEL_CONFLICT, "retention needs level " + LEVEL + " of the rules, which is " + level);
        }
    }

    /** What is wrong if an entry of this table, {@code _holds} or {@code _sweeps} comes before its level; or null. */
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
        return shrinks(table, history.retention.set(table, rule, sequence), rule);
    }
}
