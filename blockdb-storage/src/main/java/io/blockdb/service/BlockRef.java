package io.blockdb.service;

import io.blockdb.base.Hash;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.Commit;

/**
 * The block that contains an entry.
 *
 * @param height the block's number
 * @param blockHash its hash
 * @param timestamp its time, in microseconds since the Unix epoch
 */
public record BlockRef(long height, Hash blockHash, long timestamp) {
    /** The place of the entries of a block. */
    public static BlockRef of(BlockInfo block) {
        return new BlockRef(block.height(), block.hash(), block.timestamp());
    }

    /** The place of the entries of a batch. */
    public static BlockRef of(Commit commit) {
        return new BlockRef(commit.height(), commit.blockHash(), commit.timestamp());
    }
}
