package io.blockdb.server.backup;

import io.blockdb.db.BackupShard;
import io.blockdb.db.copies.ComparedLedger;
import java.io.IOException;
import java.util.List;

/**
 * What this server's own replicas have applied. Unlike a {@link BackupFeed} it needs no quorum, and so serves the last
 * member of a cluster that is being stopped. Applied blocks are committed, so they are safe to upload. But other
 * members may have more, so these replicas never show that a backup is ahead of the database.
 *
 * <p>Threading: any thread.
 */
interface OwnReplicas {
    /** By shard: a number of blocks that includes every write that this server has acknowledged. */
    List<Long> acknowledgedBlocks() throws IOException;

    /** The shards of which this server has a replica. */
    List<ComparedLedger> ledgers() throws IOException;

    /** The calls of the result fail unless this server has a replica of the shard. */
    BackupShard shard(int shard);

    /**
     * The heights of the largest closed cut of the applied blocks.
     *
     * @param uploaded by shard: the blocks of the backup's newest restore point, which all replicas must have applied
     * @throws IOException if this server lacks a shard, or some of these blocks
     */
    List<Long> closedCut(List<Long> uploaded) throws IOException;
}
