package io.blockdb.proof;

import io.blockdb.base.RecordText;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a receipt proves: the history that the signers vouch for contains this entry at this position.
 *
 * <p>A receipt does not prove that there is no newer revision, that another key is absent, that a list is complete,
 * that a write-once key was written only once, or that the entry has not expired or been erased since. The time is only
 * that of the writer's clock.
 *
 * @param table the table
 * @param key the key
 * @param deletion whether the entry deletes the key; otherwise it puts a value
 * @param value the proved value; null for a deletion, or if only the entry is proved and not its value
 * @param author the principal that wrote the entry; empty if unknown
 * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 = never
 * @param sequence the entry's sequence number in the ledger
 * @param height the height of the entry's block
 * @param timestamp time of the block by the writer's clock, in microseconds since the Unix epoch
 * @param joinedToNext whether the entry was written in one batch with the next entry; false does not mean that it was
 *     written alone
 * @param checkpoint the checkpoint that covers the entry
 */
public record ProvedEntry(
        TableName table,
        byte[] key,
        boolean deletion,
        byte @Nullable [] value,
        String author,
        long expiresAt,
        long sequence,
        long height,
        long timestamp,
        boolean joinedToNext,
        Checkpoint checkpoint) {
    /** Returns the block's {@link #timestamp} as an instant. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    /** Returns when the entry expires, or empty if it never does. */
    public Optional<Instant> expiry() {
        return TimeText.expiry(expiresAt);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
