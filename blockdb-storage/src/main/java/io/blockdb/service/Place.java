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
public record Place(long height, Hash blockHash, long timestamp) {
    /** The place of the entries of a block. */
    public static Place of(BlockInfo block) {
        return new Place(block.height(), block.hash(), block.timestamp());
    }

    /** The place of the entries of a batch. */
    public static Place of(Commit commit) {
        return new Place(commit.height(), commit.blockHash(), commit.timestamp());
    }
}
