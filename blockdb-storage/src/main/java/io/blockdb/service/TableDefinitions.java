package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.results.TableCreation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts the options of a request to create or alter a table into the operations that
 * {@link Store#define(List, String)} takes.
 */
public final class TableDefinitions {
    private TableDefinitions() {}

    /** Returns the operations that create a table without a constraint. */
    public static List<Operation> create(
            Operation.CreateTable table, @Nullable Duration keep, @Nullable Duration eraseAfter, boolean proved) {
        return create(table, keep, eraseAfter, proved, null);
    }

    /**
     * Returns the operations that create a table. Each retention period, and the constraint {@code rule}, is null if it
     * was not given.
     *
     * @throws IllegalArgumentException if the retention periods are invalid
     */
    public static List<Operation> create(
            Operation.CreateTable table,
            @Nullable Duration keep,
            @Nullable Duration eraseAfter,
            boolean proved,
            @Nullable String rule) {
        List<Operation> definitions = new ArrayList<>(List.of(table));
        if (keep != null || eraseAfter != null) {
            definitions.add(Operation.SetRetention.of(table.table(), keep, eraseAfter));
        }
        if (proved) {
            definitions.add(new Operation.SetProved(table.table(), true));
        }
        if (rule != null && !rule.isBlank()) {
            definitions.add(new Operation.SetRule(table.table(), rule));
        }
        return definitions;
    }

    /**
     * Returns a warning if the table to create already existed, and its {@code erase_after} is shorter than the
     * requested {@code keep}; otherwise null.
     */
    public static @Nullable String earlyErasure(List<Operation> requested, TableCreation creation) {
        String existingEraseAfter = creation.differences().get("erase_after");
        long period = existingEraseAfter == null
                ? 0
                : RetentionRule.period(existingEraseAfter).toSeconds();
        for (Operation definition : requested) {
            if (period != 0 && definition instanceof Operation.SetRetention set && set.keep() > period) {
                String keep = RetentionRule.text(Duration.ofSeconds(set.keep()));
                return "values are still erased after " + existingEraseAfter + ", although you asked to keep them for "
                        + keep
                        + ". To keep them, run: table alter " + set.table() + " --keep " + keep + " --erase-after "
                        + RetentionRule.text(Duration.ofSeconds(set.eraseAfter()));
            }
        }
        return null;
    }

    /**
     * Returns the operations that alter a table. A null argument leaves its setting unchanged, and an empty
     * {@code rule} removes the constraint.
     *
     * @throws IllegalArgumentException if all settings are null, or the retention periods are invalid
     */
    public static List<Operation> alter(
            TableName table,
            @Nullable Boolean erasable,
            @Nullable Duration keep,
            @Nullable Duration eraseAfter,
            @Nullable Boolean proved,
            @Nullable String rule) {
        List<Operation> changes = new ArrayList<>();
        if (keep != null || eraseAfter != null) {
            changes.add(Operation.SetRetention.of(table, keep, eraseAfter));
        }
        if (erasable != null) {
            // A table must be erasable while it has an erase_after period. So enable erasure before the retention
            // change, and disable it afterwards.
            changes.add(erasable ? 0 : changes.size(), new Operation.AlterTable(table, erasable));
        }
        if (proved != null) {
            changes.add(new Operation.SetProved(table, proved));
        }
        if (rule != null) {
            changes.add(new Operation.SetRule(table, rule));
        }
        if (changes.isEmpty()) {
            throw new IllegalArgumentException(
                    "erasable is missing, and so are keep, erase_after, proved and require: say what to change");
        }
        return changes;
    }

    /**
     * Parses an optional retention period, and returns null if {@code text} is null.
     *
     * @param name the name of the option or field, for the error message
     */
    public static @Nullable Duration period(String name, @Nullable String text) {
        try {
            return text == null ? null : RetentionRule.period(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
        }
    }
}
