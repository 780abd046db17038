package io.blockdb.db;

import io.blockdb.base.Hash;
import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.time.Instant;

/**
 * Where a batch is in the ledger.
 *
 * @param sequence sequence of the batch's first entry. The others follow without a gap, in the order of the operations
 * @param entries number of entries of the batch, without the entry of its request id
 * @param height height of the block
 * @param blockHash hash of the block
 * @param timestamp time of the block, in microseconds since the Unix epoch
 * @param existing whether the same write was already in the ledger, so that nothing was added
 */
public record Commit(long sequence, int entries, long height, Hash blockHash, long timestamp, boolean existing) {
    /** The {@link #timestamp} as an instant. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
