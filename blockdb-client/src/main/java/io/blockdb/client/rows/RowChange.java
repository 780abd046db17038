package io.blockdb.client.rows;

import io.blockdb.client.Key;
import org.jspecify.annotations.Nullable;

/**
 * What a transaction has found in an SQL row, and what it has left there. It must hold the row's lock from the first
 * reading until it commits, or else give a revision.
 *
 * @param before null if there was no row
 * @param after the JSON of the record; null if there is no row
 * @param mixed whether somebody else has changed the row between the two readings
 * @param revision if not null, the change is dropped unless the record still has this version. An absent row cannot be
 *     locked, so only this keeps its delete from following a later insert
 */
public record RowChange(
        Key key,
        @Nullable ColumnHashes before,
        @Nullable String after,
        boolean mixed,
        @Nullable Long revision) {

    /** The change of a locked row. */
    public static RowChange of(Key key, @Nullable ColumnHashes before, @Nullable String after) {
        return new RowChange(key, before, after, false, null);
    }

    /** Says that a row was absent after its record had been read with this version. */
    public static RowChange vanished(Key key, long revision) {
        return new RowChange(key, null, null, false, revision);
    }
}
