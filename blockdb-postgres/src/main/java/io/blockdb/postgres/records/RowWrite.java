package io.blockdb.postgres.records;

import io.blockdb.client.wire.Write;
import org.jspecify.annotations.Nullable;

/**
 * What the source has done to one key.
 *
 * @param value null for a delete
 * @param origin the key that the row had before. If the row is erased there, it stays erased
 */
public record RowWrite(RowKey key, byte @Nullable [] value, RowKey origin, Mode mode) {

    public enum Mode {
        /** The key's earlier row has gone. */
        REPLACE,
        /** The key probably has no record. An erased one stays. */
        INSERT,
        /** The key's record may be that of another row. An erased one stays. */
        UNCERTAIN,
        /** The key was chosen because it has no record. */
        EVENT
    }

    public int weight() {
        return key.weight() + (value == null ? 0 : value.length);
    }

    /** Returns the write for the records under the key and the origin, or null if nothing may be written. */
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
