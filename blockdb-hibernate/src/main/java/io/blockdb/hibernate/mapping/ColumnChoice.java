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
 * Applies the exclusions, the rule for secrets and the names of a {@link Choice}, and notices those that match nothing.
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

    /** As the settings name a table. */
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

    /** The name of the ledger's table. Call it once for each recorded table. */
    String ledgerName(Table table) {
        String own = nameOf(table);
        String name = choice.tables().getOrDefault(own, own);
        String other = ledgerNames.put(name, own);
        if (other != null || name.contains("/") || name.startsWith("_") || name.equals("blockdb_outbox")) {
            throw new MappingException(
                    "BlockDB cannot record the table " + own + " under the name '" + name + "', which "
                            + (other != null ? "the table " + other + " has too" : "is reserved or has a slash")
                            + ". Choose another name with blockdb.tables");
        }
        return name;
    }

    /**
     * For each recorded column of a table, its name in a statement.
     *
     * @param omitted those that are never recorded
     * @param secret those that are secret whatever their names are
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

    /** A misspelt exclusion would record for ever what was meant to stay out. */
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
