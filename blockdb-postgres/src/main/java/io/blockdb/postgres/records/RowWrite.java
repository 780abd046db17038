package io.blockdb.postgres.records;

import io.blockdb.client.wire.Write;
import org.jspecify.annotations.Nullable;

/**
 * The net change that PostgreSQL made to one key, to be written to the ledger.
 *
 * @param value the row as JSON, or null for a delete
 * @param origin the key that the row had before. If the record there is erased, the row's value is withheld under the
 *     new key too
 */
public record RowWrite(RowKey key, byte @Nullable [] value, RowKey origin, Mode mode) {

    public enum Mode {
        /**
         * The write replaces or deletes the record of the row that had the key before. If that record is erased, it can
         * only be deleted, or replaced by a row from another key.
         */
        REPLACE,
        /** The row is new under this key, which probably has no record. An erased record is not overwritten. */
        INSERT,
        /** The key's record may belong to another row. An erased record is not overwritten. */
        UNCERTAIN,
        /** The write is an outbox event, whose key was chosen because it has no record. */
        EVENT
    }

    public int weight() {
        return key.weight() + (value == null ? 0 : value.length);
    }

    /**
     * Returns the conditional write for this change, given the current records under its key and its origin, or null if
     * nothing may or need be written. An erased row's value is withheld, and its key added to {@code notes}.
     */
    public @Nullable Write resolve(StoredRow stored, StoredRow atOrigin, Notes notes) {
        if ((value != null && atOrigin.erased()) || (stored.erased() && mode != Mode.REPLACE)) {
            notes.add(Notes.Kind.WITHHELD, key);
            return stored.erased() ? null : write(StoredRow.WITHHELD, stored);
        }
        return value == null && !stored.exists() ? null : write(value, stored);
    }

    private Write write(byte @Nullable [] bytes, StoredRow stored) {
        return new Write(
                key.table(),
                key.bytes(),
                bytes,
                0,
                0,
                stored.sequence() == StoredRow.PENDING ? null : stored.sequence());
    }
}
