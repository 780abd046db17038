package io.blockdb.postgres.columns;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.text.UsageException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The tables and columns that one {@code follow} command requests. Its options add to the selection stored in the
 * ledger, so repeating them at the next start changes nothing, even after their tables and columns were renamed or
 * dropped.
 *
 * @param named the tables of {@code --table} and {@code --events}, each mapped to whether it is an outbox
 * @param excluded the columns of {@code --exclude}
 * @param listed the columns of {@code --columns}
 * @param hashed the tables of {@code --hash-key}
 */
public record Selection(
        Map<TableName, Boolean> named,
        Set<String> schemas,
        Map<TableName, Set<String>> excluded,
        Map<TableName, Set<String>> listed,
        Set<TableName> hashed,
        Set<FollowOption> options,
        HashSecret secret) {

    /** Returns a selection that adds no tables, columns or options to the stored ones. */
    public static Selection of(HashSecret secret) {
        return new Selection(Map.of(), Set.of(), Map.of(), Map.of(), Set.of(), Set.of(), secret);
    }

    /** Returns the tables named in {@code --exclude}, {@code --columns} or {@code --hash-key}. */
    public Set<TableName> chosen() {
        Set<TableName> tables = new TreeSet<>(hashed);
        tables.addAll(excluded.keySet());
        tables.addAll(listed.keySet());
        return tables;
    }

    /**
     * Returns the columns that {@code --exclude} names for a PostgreSQL table, whose name need not be a valid BlockDB
     * table name.
     */
    public Set<String> excludedOf(String table) {
        return excluded.entrySet().stream()
                .filter(entry -> entry.getKey().toString().equals(table))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(Set.of());
    }

    /**
     * Applies the command's column options for one table to that table's stored column selection, and returns the
     * result.
     *
     * @param table one of {@link #chosen}
     * @param columns the table's current columns
     * @param copied whether the ledger has ever had records of the table
     * @throws UsageException if a named column does not exist, because a mistyped name would leave the real column
     *     recorded
     */
    public ColumnChoice choose(
            TableName table, ColumnChoice stored, List<SourceColumn> columns, List<String> key, boolean copied) {
        ColumnChoice choice = stored.learn(columns);
        Set<String> only = listed.get(table);
        if (only != null && !only.equals(choice.listed().names())) {
            requireColumns("--columns", table, only, columns);
            choice = choice.listing(only, columns);
        }
        Set<String> without = new TreeSet<>(excluded.getOrDefault(table, Set.of()));
        without.removeAll(choice.excluded().names());
        requireColumns("--exclude", table, without, columns);
        choice = choice.excluding(without, columns).confirming(excluded.getOrDefault(table, Set.of()), columns);
        if (hashed.contains(table) && !choice.hashesKeys()) {
            if (secret == HashSecret.NONE) {
                throw new UsageException("--hash-key needs --secret-file FILE. " + HashSecret.HOW_TO_CREATE);
            } else if (copied) {
                throw new UsageException("--hash-key " + table + " comes too late: the ledger has its plain keys, and"
                        + " keys cannot be erased. End it with --remove --table " + table
                        + ", and follow it into another BlockDB database");
            }
            choice = choice.hashing(secret);
        }
        if (choice.hashesKeys() && !choice.hidesSameAs(stored)) {
            choice = choice.excluding(key, columns);
        }
        choice.requireSecret(secret, table);
        if (!choice.hidesSameAs(stored) && choice.forRows(columns, key, secret).exposesKey()) {
            throw new UsageException("the key " + key + " of " + table + " has a column that is left out, and each"
                    + " record shows its key. Keep the key's columns, or add --hash-key " + table);
        }
        return choice;
    }

    private static void requireColumns(
            String option, TableName table, Collection<String> names, List<SourceColumn> columns) {
        List<String> found = columns.stream().map(SourceColumn::name).toList();
        for (String name : names) {
            if (!found.contains(name)) {
                String nearest = Spelling.nearest(name, found);
                throw new UsageException(option + ": " + table + " has no column '" + name + "'"
                        + (nearest == null ? "; it has " + found : " (did you mean " + nearest + "?)"));
            }
        }
    }
}
