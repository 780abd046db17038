package io.blockdb.service;

import io.blockdb.base.Hash;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.Commit;

/**
 * Identifies the block that contains an entry.
 *
 * @param height the block's number in the ledger
 * @param blockHash the block's hash
 * @param timestamp the block's timestamp, in microseconds since the Unix epoch
 */
public record BlockRef(long height, Hash blockHash, long timestamp) {
    /** Returns a reference to a block. */
    public static BlockRef of(BlockInfo block) {
        return new BlockRef(block.height(), block.hash(), block.timestamp());
    }

    /** Returns a reference to the block that contains a committed batch. */
    public static BlockRef of(Commit commit) {
        return new BlockRef(commit.height(), commit.blockHash(), commit.timestamp());
    }
}
