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
 * The tables and columns that a command asks for. The options add to what the ledger remembers, so the same options
 * change nothing at the next start, even after their tables and columns were renamed or dropped.
 *
 * @param named for each table of {@code --table} and {@code --events}, whether it is an outbox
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

    /** Asks for nothing new. */
    public static Selection of(HashSecret secret) {
        return new Selection(Map.of(), Set.of(), Map.of(), Map.of(), Set.of(), Set.of(), secret);
    }

    /** The tables for which the command chooses columns. */
    public Set<TableName> chosen() {
        Set<TableName> tables = new TreeSet<>(hashed);
        tables.addAll(excluded.keySet());
        tables.addAll(listed.keySet());
        return tables;
    }

    /** The columns that {@code --exclude} names for a table of PostgreSQL, whose name need not be valid in BlockDB. */
    public Set<String> excludedOf(String table) {
        return excluded.entrySet().stream()
                .filter(entry -> entry.getKey().toString().equals(table))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(Set.of());
    }

    /**
     * Adds the options for one table to its stored choice.
     *
     * @param table one of {@link #chosen}
     * @param columns those that it has now
     * @param copied whether the ledger has had records of it
     * @throws UsageException if a column does not exist, because a mistyped name would leave the real column in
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
