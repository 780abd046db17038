package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The registry of all {@link SystemTable} implementations, with look-up by operation or by table name. */
public final class AllSystemTables {
    private static final List<SystemTable> ALL = List.of(
            new FeatureVersionTable(),
            new KeysTable(),
            new TablesTable(),
            new StateTable(),
            new TotalsTable(),
            new RulesTable(),
            new ErasuresTable(),
            new RetentionTable(),
            new HoldsTable(),
            new SweepsTable(),
            new BreaksTable(),
            new PrincipalsTable(),
            new CredentialsTable(),
            new TransactionsTable(),
            new IndexesTable(),
            new ShardsTable(),
            new PartsTable());

    private AllSystemTables() {}

    /**
     * Returns the system table that an operation writes to.
     *
     * @throws IllegalArgumentException if the operation is a put or a delete, which no system table handles
     */
    static SystemTable of(Operation operation) {
        for (SystemTable table : ALL) {
            if (table.keyOf(operation) != null) {
                return table;
            }
        }
        throw new IllegalArgumentException("no system table takes " + operation);
    }

    /** Returns the system table with the given name, or null if no {@link SystemTable} implements that table. */
    public static @Nullable SystemTable named(TableName name) {
        for (SystemTable table : ALL) {
            if (table.name().equals(name)) {
                return table;
            }
        }
        return null;
    }
}
