package io.blockdb.raft.group;

import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The sharding settings of a cluster member.
 *
 * @param shards the number of shards, which is fixed when the cluster is created
 * @param replicas the replication factor, which is also fixed then
 * @param moveBytesPerSecond the rate limit for copying a shard that moves to this member; 0 for no limit
 * @param turns how many of this member's shards may run a Raft round at the same time
 */
public record ShardSettings(int shards, int replicas, long moveBytesPerSecond, int turns) {
    public static final ShardSettings ONE_LEDGER = new ShardSettings(1, 1, 0);

    /** Creates settings that allow one concurrent Raft round for every two processors. */
    public ShardSettings(int shards, int replicas, long moveBytesPerSecond) {
        this(
                shards,
                replicas,
                moveBytesPerSecond,
                Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
    }

    /**
     * Checks these settings against the layout stored in shard 0, which is null for an unsharded ledger.
     *
     * @throws IOException if the cluster was created with another shard count or replication factor
     */
    public void check(@Nullable ShardLayout layout) throws IOException {
        if (layout == null && shards > 1) {
            throw new IOException(
                    "cluster.shards is " + shards
                            + ", but this database was created with one ledger. Set shards = 1, or export the data and import it into a new cluster");
        }
        if (layout != null && (layout.count() != shards || layout.replicas() != replicas)) {
            throw new IOException(
                    "this cluster was created with shards = " + layout.count() + " and replication_factor = "
                            + layout.replicas() + ", which cannot change. Set both in [cluster]");
        }
    }
}
