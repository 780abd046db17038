package io.blockdb.server.backup;

import io.blockdb.db.BackupShard;
import io.blockdb.db.copies.ComparedLedger;
import java.io.IOException;
import java.util.List;

/**
 * The blocks that this server's own replicas have applied, as a source for the continuous backup. Unlike a
 * {@link BackupFeed}, this source needs no quorum, so the last member of a stopping cluster can use it. Applied blocks
 * are committed, and so safe to upload. But other members may have more blocks, so these replicas never prove that a
 * backup is ahead of the database.
 *
 * <p>Thread-safe.
 */
interface OwnReplicas {
    /**
     * Returns, by shard, a block count that includes every write that this server has acknowledged.
     *
     * @throws IOException if that count is unknown, as when a ledger is served only up to its corruption
     */
    List<Long> acknowledgedBlocks() throws IOException;

    /** Returns the ledgers of the shards of which this server has a replica. */
    List<ComparedLedger> ledgers() throws IOException;

    /** Returns this server's replica of a shard as a backup source. Its methods fail if there is no such replica. */
    BackupShard shard(int shard);

    /**
     * Returns each shard's last height in the latest consistent cross-shard snapshot of the applied blocks.
     *
     * @param uploaded by shard: the block count of the backup's newest restore point, which this server's replicas must
     *     have applied
     * @throws IOException if this server lacks a shard, or some of those blocks
     */
    List<Long> closedCut(List<Long> uploaded) throws IOException;
}
