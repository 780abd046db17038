package io.blockdb.db;

import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;

/**
 * A precondition of a batch, for optimistic concurrency control (compare-and-set). Conditions are checked atomically
 * with the write, and are not stored in the ledger. {@link WriteBatch#expect(TableName, byte[], long)} and related
 * methods add them.
 *
 * <p>A condition sees a key as {@link BlockDb#find} does: a deleted or expired key is absent, and a key whose value was
 * erased is present. An erasure counts as a change to its key.
 */
public sealed interface Condition {
    /**
     * Returns the table that the condition refers to. Only a {@linkplain #isOnRights permission condition} may refer to
     * a system table.
     */
    TableName table();

    /**
     * Returns whether this is a condition on the author's permissions or credential, as returned by
     * {@link Principals#basis}. Up to 102 of these are exempt from a batch's limits.
     */
    default boolean isOnRights() {
        return this instanceof Unchanged
                && (table().equals(SystemTables.PRINCIPALS) || table().equals(SystemTables.CREDENTIALS));
    }

    /** A condition on a single key. */
    sealed interface OfKey extends Condition {
        /** Returns the key that the condition refers to. The array is not copied. */
        byte[] key();
    }

    /**
     * Requires that the key is present, and that its newest revision has the given sequence. If that revision's value
     * was erased, {@code sequence} must be {@linkplain Revision#erasureSequence the erasure's sequence} instead.
     */
    record Unchanged(TableName table, byte[] key, long sequence) implements OfKey {}

    /** Requires that the key is absent: never written, deleted or expired. */
    record Absent(TableName table, byte[] key) implements OfKey {}

    /**
     * Requires that no key in a range has been written, deleted or erased, or has expired, since a snapshot was taken.
     *
     * @param entries the number of entries in the snapshot. No key in the range may have an entry or an erasure with
     *     this sequence or a higher one
     * @param timeMicros when the snapshot was taken, in microseconds since the Unix epoch. No key in the range may have
     *     expired since then
     */
    record RangeUnchanged(TableName table, KeyRange range, long entries, long timeMicros) implements Condition {}
}
