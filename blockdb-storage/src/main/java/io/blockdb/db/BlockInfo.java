package io.blockdb.db;

import io.blockdb.base.Hash;
import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.time.Instant;

/**
 * The header data of a block.
 *
 * @param height number of the block, from 0
 * @param hash hash of the block
 * @param previousHash hash of the previous block; zeros for block 0
 * @param firstSequence sequence of the first entry
 * @param entryCount number of entries
 * @param timestamp time of the block, in microseconds since the Unix epoch
 */
public record BlockInfo(
        long height, Hash hash, Hash previousHash, long firstSequence, long entryCount, long timestamp) {
    /** The {@link #timestamp} as an instant. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
