package io.blockdb.raft.group;

import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * How a cluster spreads its keys.
 *
 * @param shards the number of ledgers; fixed when the cluster is created
 * @param replicas how many members hold each ledger; fixed then too
 * @param moveBytesPerSecond how fast this member copies a shard that moves to it; 0: without a limit
 * @param turns how many shards of this member may be in a round of Raft at once
 */
public record ShardSettings(int shards, int replicas, long moveBytesPerSecond, int turns) {
    public static final ShardSettings ONE_LEDGER = new ShardSettings(1, 1, 0);

    /** With a turn for every two processors. */
    public ShardSettings(int shards, int replicas, long moveBytesPerSecond) {
        this(
                shards,
                replicas,
                moveBytesPerSecond,
                Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
    }

    /** @throws IOException if the ledger of shard 0 was created with other settings */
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
