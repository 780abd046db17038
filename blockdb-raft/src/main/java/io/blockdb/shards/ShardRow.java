package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.Revision;
import org.jspecify.annotations.Nullable;

/**
 * An entry as a shard sends it in a response. If the value was too large to include, {@link CrossShardReads#revision}
 * fetches it.
 *
 * @param key the key
 * @param sequence the entry's sequence number in its shard's ledger
 * @param value the value, or null if it was erased or omitted, or if the entry is a delete
 * @param leftOut the value's length in bytes if it was too large to include; otherwise 0
 * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 for never
 * @param erasure the sequence number of the entry that erased the value, or -1 if it was not erased
 */
public record ShardRow(byte[] key, long sequence, byte @Nullable [] value, int leftOut, long expiresAt, long erasure) {
    static ShardRow of(Revision revision) {
        return new ShardRow(
                revision.key(),
                revision.sequence(),
                revision.value(),
                0,
                revision.expiresAt(),
                revision.erasureSequence());
    }

    /**
     * Converts this row to a revision. The value must not have been omitted, or the revision would look like a delete.
     */
    Revision revision(TableName table) {
        Revision.State state =
                erasure >= 0 ? Revision.State.ERASED : value == null ? Revision.State.DELETED : Revision.State.PRESENT;
        return new Revision(table, key, sequence, state, value, expiresAt, erasure);
    }

    int size() {
        return key.length + (value == null ? 0 : value.length);
    }
}
