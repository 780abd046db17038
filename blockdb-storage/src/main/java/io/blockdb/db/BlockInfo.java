package io.blockdb.db;

import io.blockdb.base.Hash;
import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.time.Instant;

/**
 * The header data of a block.
 *
 * @param height the block's position in the ledger, starting at 0
 * @param hash the hash of the block
 * @param previousHash the hash of the previous block; all zeros for block 0
 * @param firstSequence the sequence of the block's first entry
 * @param entryCount the number of entries in the block
 * @param timestamp the block's timestamp, in microseconds since the Unix epoch
 */
public record BlockInfo(
        long height, Hash hash, Hash previousHash, long firstSequence, long entryCount, long timestamp) {
    /** Returns the {@link #timestamp} as an {@link Instant}. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
