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
 * An operation on a system table, together with the context needed to validate it.
 *
 * @param operation the operation
 * @param key the system table and key that the operation writes
 * @param number the operation's index in its batch
 * @param salt the operation's salt, or an empty array
 * @param added the entries that earlier operations of the batch add
 * @param rules the current table definitions, legal holds and feature version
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

    /** Returns the newest entry of this operation's key before the current batch, or null if there is none. */
    DecisionView.@Nullable CurrentEntry current() throws IOException {
        return view().current(key.table(), key.key());
    }

    boolean isValue(DecisionView.CurrentEntry current, byte[] value) throws IOException {
        return view().valueEquals(current, value);
    }

    boolean isErased(DecisionView.CurrentEntry current) throws IOException {
        return view().erasedBy(current) >= 0;
    }

    /**
     * Returns the current value of a key, including writes by earlier operations of this batch, or null if the key has
     * no entry.
     */
    byte @Nullable [] value(TableName table, byte[] entryKey) throws IOException {
        for (int i = added.size() - 1; i >= 0; i--) {
            Planned entry = added.get(i);
            if (entry.table().equals(table) && Arrays.equals(entry.key(), entryKey)) {
                return entry.value();
            }
        }
        DecisionView.CurrentEntry current = view().current(table, entryKey);
        return current == null ? null : view().value(current);
    }

    /** Returns whether a table has entries, including those that earlier operations of this batch add. */
    boolean hasEntries(TableName table) throws IOException {
        for (Planned entry : added) {
            if (entry.table().equals(table)) {
                return true;
            }
        }
        return view().hasEntries(table);
    }

    /**
     * Checks that a user table exists: it was created, has entries, or is {@code default}.
     *
     * @throws RefusedException if it does not, or is a system table
     */
    void requireTable(TableName table) throws IOException {
        if (table.isSystem()) {
            throw refuse(Reason.NO_SUCH_TABLE, "table '" + table + "' is BlockDB's own");
        }
        if (!rules.table(table).declared() && !table.equals(TableName.DEFAULT) && !hasEntries(table)) {
            throw refuse(Reason.NO_SUCH_TABLE, "there is no table '" + table + "'");
        }
    }

    /**
     * Checks that the ledger has at least the given feature version.
     *
     * @param what the feature that needs it, for the error message
     * @throws RefusedException if the version is lower
     */
    void requireLevel(int level, String what) {
        if (rules.batchLevel() < level) {
            throw refuse(
                    Reason.LEVEL_CONFLICT,
                    what + " needs level " + level + " of the rules, which is " + rules.batchLevel());
        }
    }

    /**
     * Returns the result that accepts this operation, and adds an entry with the given value. The entry is salted only
     * if it is a credential.
     */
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

    /** Returns the result for an operation that repeats the current entry of its key, and so adds nothing. */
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
