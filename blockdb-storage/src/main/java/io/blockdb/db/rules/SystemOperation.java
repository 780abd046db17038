package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.Planned;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An operation on a system table, with the context for its decision.
 *
 * @param operation the operation
 * @param key the key that it writes
 * @param number its index in the batch
 * @param salt its salt, or an empty array
 * @param added the entries that earlier operations of the batch add
 * @param rules the current tables, keys and level
 */
record SystemOperation(
        Operation operation,
        DecisionView.TableKey key,
        int number,
        byte[] salt,
        List<Planned> added,
        SystemRules rules) {
    private DecisionView view() {
        return rules.view();
    }

    /** The newest entry of the operation's key before this batch, or null. */
    DecisionView.@Nullable CurrentEntry current() throws IOException {
        return view().current(key.table(), key.key());
    }

    boolean isValue(DecisionView.CurrentEntry current, byte[] value) throws IOException {
        return view().valueEquals(current, value);
    }

    boolean isErased(DecisionView.CurrentEntry current) throws IOException {
        return view().erasedBy(current) >= 0;
    }

    /** The current value of a key, including earlier operations of this batch; null if it has none. */
    byte @Nullable [] value(TableName table, byte[] of) throws IOException {
        for (int i = added.size() - 1; i >= 0; i--) {
            Planned entry = added.get(i);
            if (entry.table().equals(table) && Arrays.equals(entry.key(), of)) {
                return entry.value();
            }
        }
        DecisionView.CurrentEntry current = view().current(table, of);
        return current == null ? null : view().value(current);
    }

    /** Whether a table has entries, including those that this batch adds. */
    boolean hasEntries(TableName table) throws IOException {
        for (Planned entry : added) {
            if (entry.table().equals(table)) {
                return true;
            }
        }
        return view().hasEntries(table);
    }

    /** @throws RefusedException unless a table of clients was created or has entries */
    void requireTable(TableName table) throws IOException {
        if (table.isSystem()) {
            throw refuse(Reason.NO_SUCH_TABLE, "table '" + table + "' is BlockDB's own");
        }
        if (!rules.table(table).declared() && !table.equals(TableName.DEFAULT) && !hasEntries(table)) {
            throw refuse(Reason.NO_SUCH_TABLE, "there is no table '" + table + "'");
        }
    }

    /** @throws RefusedException if the rules have not reached a level */
    void requireLevel(int level, String what) {
        if (rules.batchLevel() < level) {
            throw refuse(
                    Reason.LEVEL_CONFLICT,
                    what + " needs level " + level + " of the rules, which is " + rules.batchLevel());
        }
    }

    /** The result for an operation that adds an entry. Only credentials have a salt. */
    Finding adds(byte[] value) {
        return new Finding.Adds(new Planned(
                EntryLeaf.KIND_PUT,
                key.table(),
                key.key(),
                value,
                key.table().isWithheld() ? salt : Batch.NO_SALT,
                0,
                null));
    }

    /** The result for an operation that matches the current entry of its key. */
    Finding exists() throws IOException {
        DecisionView.CurrentEntry current = current();
        if (current == null) {
            throw new IllegalStateException("an entry of " + key.table() + " is known but cannot be found");
        }
        return new Finding.Stands(current.sequence());
    }

    RefusedException refuse(Reason reason, String message) {
        return new RefusedException(reason, List.of(number), message);
    }
}
