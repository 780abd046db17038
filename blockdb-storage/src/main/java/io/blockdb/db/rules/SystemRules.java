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
 * The current tables, the level of the rules, and the name of the keys, while the batches of a proposal are decided.
 * The changes of an operation apply to the later operations of its batch. They apply to later batches if the batch is
 * accepted. Each {@link SystemTable} decides its own operations.
 *
 * <p>Threading: the committer only.
 */
final class SystemRules {
    private final DecisionView view;
    private final TableCatalog catalog;
    private final @Nullable LedgerId ledgerId;
    private final long timestamp;
    private final long now;

    /** Tables that the accepted batches have changed. Most proposals change none and need no map. */
    private Map<TableName, TableInfo> accepted = Map.of();

    /** Tables that the current batch has changed. */
    private Map<TableName, TableInfo> batch = Map.of();

    private int level;
    private int batchLevel;

    /** The origin of the keys that the current batch adds. */
    private @Nullable Origin batchOrigin;

    /** Null until the current batch needs them. */
    private @Nullable Map<String, HoldsTable.Entry> holds;

    /** {@code timestamp} and {@code now} are as for {@link BatchDecider}. */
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

    /** Begins a batch. */
    void begin() {
        batch = Map.of();
        batchOrigin = null;
        holds = null;
        batchLevel = level;
    }

    /** Ends a batch. Discards its changes if it was refused. */
    void end(boolean wasAccepted) {
        if (wasAccepted) {
            level = batchLevel;
            if (!batch.isEmpty()) {
                batch.values().forEach(info -> accepted = with(accepted, info));
            }
        }
        batch = Map.of();
    }

    private static Map<TableName, TableInfo> with(Map<TableName, TableInfo> tables, TableInfo info) {
        Map<TableName, TableInfo> changed = tables.isEmpty() ? new HashMap<>() : tables;
        changed.put(info.name(), info);
        return changed;
    }

    // ---- What the proposal has changed

    List<TableInfo> tablesChanged() {
        return accepted.isEmpty() ? List.of() : List.copyOf(accepted.values());
    }

    int level() {
        return level;
    }

    // ---- Deciding

    /** The key of a system table that an operation writes. */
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
     * Decides an operation.
     *
     * @param salt its salt, or an empty array
     * @param added the entries that earlier operations of the batch add
     */
    Finding find(Operation operation, int number, byte[] salt, List<Planned> added) throws IOException {
        SystemTable table = AllSystemTables.of(operation);
        return table.decide(new SystemOperation(operation, keyOf(table, operation), number, salt, added, this));
    }

    /**
     * The entry that an operation would add, whether it is allowed or not. Null if it changes something that does not
     * exist.
     */
    @Nullable
    Planned entryOf(Operation operation) throws IOException {
        SystemTable table = AllSystemTables.of(operation);
        DecisionView.TableKey key = keyOf(table, operation);
        byte[] value = table.valueOf(new SystemOperation(operation, key, 0, Batch.NO_SALT, List.of(), this));
        return value == null ? null : Planned.system(key.table(), key.key(), value);
    }

    // ---- What the system tables ask and change

    DecisionView view() {
        return view;
    }

    @Nullable
    LedgerId ledgerId() {
        return ledgerId;
    }

    /** The current properties of a table. */
    TableInfo table(TableName name) {
        TableInfo info = batch.get(name);
        if (info == null) {
            info = accepted.get(name);
        }
        return info != null ? info : catalog.of(name);
    }

    void declare(TableInfo info) {
        batch = with(batch, info);
    }

    /** The holds that stand after the operations of this batch so far, by name. {@link HoldsTable} changes them. */
    Map<String, HoldsTable.Entry> holds() throws IOException {
        if (holds == null) {
            holds = HoldsTable.read(view);
        }
        return holds;
    }

    /** The time of the proposal. */
    long now() {
        return now;
    }

    /** The time of the block that has an entry, or will have it. */
    long timeOf(long sequence) throws IOException {
        return sequence >= view.firstSequence() ? timestamp : view.timeOf(sequence);
    }

    /** The level of the rules after the operations of this batch so far. */
    int batchLevel() {
        return batchLevel;
    }

    void raise(int newLevel) {
        batchLevel = newLevel;
    }

    /** The origin of the keys that this batch adds, or null if it adds none. */
    @Nullable
    Origin origin() {
        return batchOrigin;
    }

    void name(Origin origin) {
        batchOrigin = origin;
    }
}
