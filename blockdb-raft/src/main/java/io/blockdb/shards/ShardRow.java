package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.Revision;
import org.jspecify.annotations.Nullable;

/**
 * A present key, as a shard has sent it. {@link CrossShardReads#revision} fetches a value that was left out.
 *
 * @param key the key
 * @param sequence sequence of its newest entry, in the ledger of its shard
 * @param value null if it was erased or left out
 * @param leftOut length of the value if it was too large to be sent along; otherwise 0
 * @param expiresAt as {@link Revision#expiresAt}
 * @param erasure as {@link Revision#erasureSequence}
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

    /** The entry of a row that has its value, if it has any. */
    Revision revision(TableName table) {
        Revision.State state =
                erasure >= 0 ? Revision.State.ERASED : value == null ? Revision.State.DELETED : Revision.State.PRESENT;
        return new Revision(table, key, sequence, state, value, expiresAt, erasure);
    }

    int size() {
        return key.length + (value == null ? 0 : value.length);
    }
}
