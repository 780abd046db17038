package io.blockdb.hibernate.mapping;

import io.blockdb.client.rows.SecretNames;
import java.lang.System.Logger.Level;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.hibernate.MappingException;
import org.hibernate.dialect.Dialect;
import org.hibernate.mapping.Column;
import org.hibernate.mapping.Table;

/**
 * Decides which columns are recorded, and what the ledger's tables are called. It applies the exclusions and table
 * names of a {@link Choice}, omits columns that may hold secrets, and detects settings that match nothing.
 */
final class ColumnChoice {
    private static final System.Logger LOG = System.getLogger(ColumnChoice.class.getName());

    private final Choice choice;
    private final Dialect dialect;
    private final Set<String> matched = new HashSet<>();

    /** The qualified names of the columns that {@code blockdb.include} may list. */
    private final Set<String> recordable = new HashSet<>();

    private final Map<String, String> ledgerNames = new TreeMap<>();

    ColumnChoice(Choice choice, Dialect dialect) {
        this.choice = choice;
        this.dialect = dialect;
    }

    /**
     * Returns the name by which the settings refer to a table: in lower case unless quoted, and qualified with the
     * schema if the mapping has one.
     */
    String nameOf(Table table) {
        String name = MappedValues.plain(table.getQuotedName(dialect));
        return table.getSchema() == null ? name : MappedValues.plain(table.getQuotedSchema(dialect)) + "." + name;
    }

    String nameOf(Column column) {
        return MappedValues.plain(column.getQuotedName(dialect));
    }

    boolean excludes(String name) {
        boolean excluded = choice.excluded().contains(name);
        if (excluded) {
            matched.add(name);
        }
        return excluded;
    }

    /**
     * Returns and reserves the name of the ledger table that records an SQL table. Call it only once per table, because
     * a name that is already reserved is rejected.
     */
    String ledgerName(Table table) {
        String sqlName = nameOf(table);
        String name = choice.tables().getOrDefault(sqlName, sqlName);
        String other = ledgerNames.put(name, sqlName);
        if (other != null || name.contains("/") || name.startsWith("_") || name.equals("blockdb_outbox")) {
            throw new MappingException(
                    "BlockDB cannot record the table " + sqlName + " under the name '" + name + "', which "
                            + (other != null ? "the table " + other + " has too" : "is reserved or has a slash")
                            + ". Choose another name with blockdb.tables");
        }
        return name;
    }

    String nameOf(Table table, Column column) {
        return nameOf(table) + "." + nameOf(column);
    }

    /**
     * The recorded columns of a table.
     *
     * @param sql maps each column's name in the record to its SQL identifier
     * @param lobs the columns whose values Hibernate binds as a {@code Blob} or {@code Clob}
     * @param cleared the columns that look like secrets, but are known to be none or are included by the settings
     */
    record Recorded(Map<String, String> sql, Set<String> lobs, Set<String> cleared) {}

    /**
     * Returns the columns of a table that are recorded.
     *
     * @param omitted the columns to omit silently, such as the version column
     * @param secret the columns that look like secrets even if their own names do not suggest it
     */
    Recorded recorded(Table table, ColumnRoles roles, Collection<String> omitted, Collection<String> secret) {
        Recorded recorded = new Recorded(new TreeMap<>(), new HashSet<>(), new HashSet<>());
        for (Column column : table.getColumns()) {
            String name = nameOf(column);
            String qualified = nameOf(table, column);
            if (excludes(qualified) || omitted.contains(name)) {
                continue;
            }
            recordable.add(qualified);
            boolean trusted = choice.included().contains(qualified) || roles.isHarmless(table, column);
            if (secret.contains(name) || SecretNames.suggestsSecret(name)) {
                if (!trusted) {
                    LOG.log(
                            Level.INFO,
                            "The column " + qualified + " gets no history, because it may hold a secret."
                                    + " If it holds none, add it to blockdb.include");
                    continue;
                }
                recorded.cleared.add(name);
            } else if (!trusted && SecretNames.mayBeSecret(name)) {
                LOG.log(
                        Level.WARNING,
                        "The column " + qualified + " is recorded, but its name suggests a secret."
                                + " Add it to blockdb.exclude or, if it holds none, to blockdb.include");
            }
            recorded.sql.put(name, column.getQuotedName(dialect));
            if (roles.isLob(table, column)) {
                recorded.lobs.add(name);
            }
        }
        return recorded;
    }

    /**
     * Throws if an exclusion, an inclusion or a table name in the settings has matched nothing. A misspelt exclusion
     * would otherwise permanently record data that was meant to be left out.
     */
    void requireAllMatched() {
        Set<String> unknown = new TreeSet<>(choice.excluded());
        unknown.removeAll(matched);
        if (!unknown.isEmpty()) {
            throw new MappingException("blockdb.exclude has " + unknown
                    + ", but expects TABLE.COLUMN or the table of a collection. The recorded tables are "
                    + new TreeSet<>(ledgerNames.values()));
        }
        unknown.addAll(choice.included());
        unknown.removeAll(recordable);
        if (!unknown.isEmpty()) {
            throw new MappingException("blockdb.include has " + unknown
                    + ", but expects TABLE.COLUMN, and neither a version column nor an excluded one."
                    + " The recorded tables are " + new TreeSet<>(ledgerNames.values()));
        }
        unknown.addAll(choice.tables().keySet());
        unknown.removeAll(ledgerNames.values());
        if (!unknown.isEmpty()) {
            throw new MappingException("blockdb.tables has " + unknown + ", but the recorded tables are "
                    + new TreeSet<>(ledgerNames.values()));
        }
    }
}
