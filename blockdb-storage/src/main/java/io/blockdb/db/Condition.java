package io.blockdb.db;

import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;

/**
 * What must be true for a batch to be written. Conditions are checked where the batch is decided, so nothing comes
 * between the check and the write. They leave no trace in the ledger. They see a key as {@link BlockDb#find} does: a
 * deleted or expired key is absent, and a key whose value was erased is not. An erasure is a change of its key.
 */
public sealed interface Condition {
    /** The table that the condition is about. Not a system table, unless the condition {@link #isOnRights}. */
    TableName table();

    /** Whether this is a condition of {@link Principals#basis}. A few of them do not count against a batch's limits. */
    default boolean isOnRights() {
        return this instanceof Unchanged
                && (table().equals(SystemTables.PRINCIPALS) || table().equals(SystemTables.CREDENTIALS));
    }

    /** A condition about one key. */
    sealed interface OfKey extends Condition {
        /** The key. */
        byte[] key();
    }

    /**
     * The key is present, and its newest revision has this sequence. Once the value of that revision is erased, the
     * sequence must be {@link Revision#erasureSequence that of the erasure}.
     */
    record Unchanged(TableName table, byte[] key, long sequence) implements OfKey {}

    /** The key is absent. */
    record Absent(TableName table, byte[] key) implements OfKey {}

    /**
     * No key of a range has changed since a snapshot was read.
     *
     * @param entries number of entries that the snapshot contained. No key of the range has an entry or an
     *     erasure with this sequence or a higher one
     * @param timeMicros when the snapshot was taken, in microseconds since the Unix epoch. No key of the range has
     *     expired since then
     */
    record RangeUnchanged(TableName table, KeyRange range, long entries, long timeMicros) implements Condition {}
}
