package io.blockdb.db;

import io.blockdb.base.Hash;
import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.time.Instant;

/**
 * The result of a write: the location of its batch in the ledger.
 *
 * @param sequence the sequence of the batch's first entry. The other entries follow consecutively, in the order of the
 *     operations
 * @param entries the number of entries in the batch, not counting the entry that stores its request id
 * @param height the height of the block that contains the batch
 * @param blockHash the hash of that block
 * @param timestamp the timestamp of that block, in microseconds since the Unix epoch
 * @param existing true if the batch repeated an earlier write, so that nothing was added. The other components then
 *     describe the earlier write
 */
public record Commit(long sequence, int entries, long height, Hash blockHash, long timestamp, boolean existing) {
    /** Returns the {@link #timestamp} as an {@link Instant}. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
