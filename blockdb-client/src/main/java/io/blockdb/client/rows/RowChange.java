package io.blockdb.client.rows;

import io.blockdb.client.Key;
import org.jspecify.annotations.Nullable;

/**
 * The state of an SQL row before and after a transaction. The transaction must hold the row's lock from the first read
 * until it commits, or else supply a {@code revision}.
 *
 * @param key the key of the row's record in the ledger
 * @param before the column hashes of the row before the transaction; null if the row did not exist
 * @param after the record's JSON after the transaction; null if the row no longer exists
 * @param mixed whether another transaction changed the row between the two reads
 * @param revision if not null, the relay drops this change unless the record still has this version. An absent row
 *     cannot be locked, so only this check prevents its delete from being applied after a later insert
 */
public record RowChange(
        Key key,
        @Nullable ColumnHashes before,
        @Nullable String after,
        boolean mixed,
        @Nullable Long revision) {

    /** Creates the change of a row that the transaction has locked. */
    public static RowChange of(Key key, @Nullable ColumnHashes before, @Nullable String after) {
        return new RowChange(key, before, after, false, null);
    }

    /**
     * Creates the delete of a record whose SQL row no longer exists.
     *
     * @param revision the version of the record, read before the row was found to be absent
     */
    public static RowChange vanished(Key key, long revision) {
        return new RowChange(key, null, null, false, revision);
    }
}
