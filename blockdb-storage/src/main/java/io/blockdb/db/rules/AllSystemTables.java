package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** All system tables. */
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

    /** The table that an operation writes to. */
    static SystemTable of(Operation operation) {
        for (SystemTable table : ALL) {
            if (table.keyOf(operation) != null) {
                return table;
            }
        }
        throw new IllegalArgumentException("no system table takes " + operation);
    }

    /** The system table with a name, or null if no class here defines its rules. */
    public static @Nullable SystemTable named(TableName name) {
        for (SystemTable table : ALL) {
            if (table.name().equals(name)) {
                return table;
            }
        }
        return null;
    }
}
