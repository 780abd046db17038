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

    /**
     * Returns the columns of a table that are recorded, as a map from each column's name in the record to its SQL
     * identifier.
     *
     * @param omitted the columns to omit silently, such as the version column
     * @param secret the columns to treat as secrets even if their names do not suggest it
     */
    Map<String, String> recorded(Table table, Collection<String> omitted, Collection<String> secret) {
        Map<String, String> columns = new TreeMap<>();
        for (Column column : table.getColumns()) {
            String name = nameOf(column);
            String qualified = nameOf(table) + "." + name;
            if (excludes(qualified) || omitted.contains(name)) {
                continue;
            }
            if (secret.contains(name) || SecretNames.suggestsSecret(name)) {
                LOG.log(Level.INFO, "The column " + qualified + " gets no history, because it may hold a secret");
            } else {
                columns.put(name, column.getQuotedName(dialect));
            }
        }
        return columns;
    }

    /**
     * Throws if an exclusion or a table name in the settings has matched nothing. A misspelt exclusion would otherwise
     * permanently record data that was meant to be left out.
     */
    void requireAllMatched() {
        Set<String> unknown = new TreeSet<>(choice.excluded());
        unknown.removeAll(matched);
        if (!unknown.isEmpty()) {
            throw new MappingException("blockdb.exclude has " + unknown
                    + ", but expects TABLE.COLUMN or the table of a collection. The recorded tables are "
                    + new TreeSet<>(ledgerNames.values()));
        }
        unknown.addAll(choice.tables().keySet());
        unknown.removeAll(ledgerNames.values());
        if (!unknown.isEmpty()) {
            throw new MappingException("blockdb.tables has " + unknown + ", but the recorded tables are "
                    + new TreeSet<>(ledgerNames.values()));
        }
    }
}
