package io.blockdb.db.rules;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.Planned;
import io.blockdb.db.TableInfo;
import io.blockdb.proof.Origin;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the table definitions, feature version, legal holds and origin of the signing keys while the batches of a
 * proposal are validated. An operation's changes are visible to later operations of its batch, and to later batches
 * only if the batch is accepted. Operations on system tables are dispatched to their {@link SystemTable}.
 *
 * <p>Threading: confined to the thread that holds the commit lock.
 */
final class SystemRules {
    private final DecisionView view;
    private final TableCatalog catalog;
    private final @Nullable LedgerId ledgerId;
    private final long timestamp;
    private final long now;

    /**
     * The table definitions that the accepted batches have changed. Allocated on the first change, because most
     * proposals make none.
     */
    private Map<TableName, TableInfo> acceptedTables = Map.of();

    /** The table definitions that the current batch has changed. */
    private Map<TableName, TableInfo> batchTables = Map.of();

    private int level;
    private int batchLevel;

    /** The origin (ledger name) of the signing keys that the current batch adds, or null if it has added none. */
    private @Nullable Origin batchOrigin;

    /** The active legal holds by name, or null until the current batch needs them. */
    private @Nullable Map<String, HoldsTable.Entry> holds;

    /**
     * Creates the state for one proposal. {@code timestamp} is that of the new block, and {@code now} the time of the
     * proposal, both in microseconds since the epoch.
     */
    SystemRules(
            DecisionView view, TableCatalog catalog, int level, @Nullable LedgerId ledgerId, long timestamp, long now) {
        this.timestamp = timestamp;
        this.now = now;
        this.view = view;
        this.catalog = catalog;
        this.level = level;
        this.batchLevel = level;
        this.ledgerId = ledgerId;
    }

    /** Begins a batch, and discards any changes that {@link #end} has not accepted. */
    void begin() {
        batchTables = Map.of();
        batchOrigin = null;
        holds = null;
        batchLevel = level;
    }

    /** Ends a batch. Keeps its changes if it was accepted, and otherwise discards them. */
    void end(boolean wasAccepted) {
        if (wasAccepted) {
            level = batchLevel;
            if (!batchTables.isEmpty()) {
                batchTables.values().forEach(info -> acceptedTables = with(acceptedTables, info));
            }
        }
        batchTables = Map.of();
    }

    private static Map<TableName, TableInfo> with(Map<TableName, TableInfo> tables, TableInfo info) {
        Map<TableName, TableInfo> changed = tables.isEmpty() ? new HashMap<>() : tables;
        changed.put(info.name(), info);
        return changed;
    }

    // ---- What the proposal has changed

    List<TableInfo> tablesChanged() {
        return acceptedTables.isEmpty() ? List.of() : List.copyOf(acceptedTables.values());
    }

    int level() {
        return level;
    }

    // ---- Validating operations

    /** Returns the system table and key that an operation writes. */
    static DecisionView.TableKey keyOf(Operation operation) {
        return keyOf(AllSystemTables.of(operation), operation);
    }

    private static DecisionView.TableKey keyOf(SystemTable table, Operation operation) {
        byte[] key = table.keyOf(operation);
        if (key == null) {
            throw new IllegalArgumentException(table.name() + " does not take " + operation);
        }
        return new DecisionView.TableKey(table.name(), key);
    }

    /**
     * Validates an operation on a system table.
     *
     * @param number the operation's index in its batch
     * @param salt the operation's salt, or an empty array
     * @param added the entries that earlier operations of the batch add
     */
    Finding find(Operation operation, int number, byte[] salt, List<Planned> added) throws IOException {
        SystemTable table = AllSystemTables.of(operation);
        return table.decide(new SystemOperation(operation, keyOf(table, operation), number, salt, added, this));
    }

    /**
     * Returns the entry that an operation on a system table would add, without validating it. Returns null if the
     * operation modifies something that does not exist.
     */
    @Nullable
    Planned entryOf(Operation operation) throws IOException {
        SystemTable table = AllSystemTables.of(operation);
        DecisionView.TableKey key = keyOf(table, operation);
        byte[] value = table.valueOf(new SystemOperation(operation, key, 0, Batch.NO_SALT, List.of(), this));
        return value == null ? null : Planned.system(key.table(), key.key(), value);
    }

    // ---- State that the system tables read and change

    DecisionView view() {
        return view;
    }

    @Nullable
    LedgerId ledgerId() {
        return ledgerId;
    }

    /** Returns a table's definition, including changes by accepted batches and by the current batch. */
    TableInfo table(TableName name) {
        TableInfo info = batchTables.get(name);
        if (info == null) {
            info = acceptedTables.get(name);
        }
        return info != null ? info : catalog.of(name);
    }

    void declare(TableInfo info) {
        batchTables = with(batchTables, info);
    }

    /**
     * Returns the active legal holds by name, including changes by the current batch. {@link HoldsTable} modifies the
     * returned map.
     */
    Map<String, HoldsTable.Entry> holds() throws IOException {
        if (holds == null) {
            holds = HoldsTable.read(view);
        }
        return holds;
    }

    /** Returns the time of the proposal, in microseconds since the epoch. */
    long now() {
        return now;
    }

    /**
     * Returns the timestamp, in microseconds since the epoch, of the existing or new block that contains a sequence.
     */
    long timeOf(long sequence) throws IOException {
        return sequence >= view.firstSequence() ? timestamp : view.timeOf(sequence);
    }

    /** Returns the feature version, including a raise by an earlier operation of the current batch. */
    int batchLevel() {
        return batchLevel;
    }

    void raise(int newLevel) {
        batchLevel = newLevel;
    }

    /**
     * Returns the origin (ledger name) of the signing keys that the current batch adds, or null if it has added none.
     */
    @Nullable
    Origin origin() {
        return batchOrigin;
    }

    void name(Origin origin) {
        batchOrigin = origin;
    }
}
