/**
 * Locates the replicas of the shards, and rebalances them across the members.
 *
 * <p>{@link ShardLocator} polls each server's {@link Holder} interface, and collects the {@link ReplicaStatus}
 * responses in a {@link ClusterTopology}. {@link Placement} computes from the node IDs alone where the replicas and
 * leaders should be. The difference between the two is a list of {@link RebalanceMove}s, which {@link Balancer}
 * executes on the leader of shard 0. {@link ReplicaDirectories} deletes the files of a replica that has moved away.
 *
 * <p>No table of locations is stored. The Raft configurations are the only record, so an interrupted move needs no
 * recovery.
 */
@NullMarked
package io.blockdb.raft.placement;

import org.jspecify.annotations.NullMarked;
