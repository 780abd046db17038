package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.results.TableCreation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Turns what a face was asked about a table into the definitions for {@link Store#define(List, String)}. */
public final class TableDefinitions {
    private TableDefinitions() {}

    /** Creates a table without a rule. */
    public static List<Operation> create(
            Operation.CreateTable table, @Nullable Duration keep, @Nullable Duration eraseAfter, boolean proved) {
        return create(table, keep, eraseAfter, proved, null);
    }

    /**
     * Creates a table. A period or the rule is null if none was given.
     *
     * @throws IllegalArgumentException if the periods are not valid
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
     * The warning if a table that exists still erases its values before the {@code keep} of a create; otherwise null.
     */
    public static @Nullable String earlyErasure(List<Operation> asked, TableCreation creation) {
        String own = creation.differences().get("erase_after");
        long period = own == null ? 0 : RetentionRule.period(own).toSeconds();
        for (Operation definition : asked) {
            if (period != 0 && definition instanceof Operation.SetRetention set && set.keep() > period) {
                String keep = RetentionRule.text(Duration.ofSeconds(set.keep()));
                return "values are still erased after " + own + ", although you asked to keep them for " + keep
                        + ". To keep them, run: table alter " + set.table() + " --keep " + keep + " --erase-after "
                        + RetentionRule.text(Duration.ofSeconds(set.eraseAfter()));
            }
        }
        return null;
    }

    /**
     * Changes what is not null. An empty rule removes the rule.
     *
     * @throws IllegalArgumentException if all is null, or the periods are not valid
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
            // A table must be erasable as long as it erases its old values.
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
     * Parses a period that may be missing.
     *
     * @param name the option or field, for the message
     */
    public static @Nullable Duration period(String name, @Nullable String text) {
        try {
            return text == null ? null : RetentionRule.period(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
        }
    }
}
