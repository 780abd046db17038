/**
 * Replicates ledgers with Raft, as state machines of Apache Ratis. No other module uses Ratis.
 *
 * <p>A <i>replica</i> is one server's copy of one ledger. {@code RaftMember} is a replica, and wires together its
 * components from the subpackages. {@code ShardedMember} has one replica for each shard that the server holds, and
 * {@code ShardService} routes calls to any shard. {@code RaftHost} owns what the replicas of a server share, such as
 * the Ratis server, which {@code RaftSettings} configures. Every member holds shard 0, whose Raft configuration defines
 * the cluster's membership. An unsharded cluster has only shard 0.
 *
 * <p>A member has a <i>node ID</i>, which is the name that the operator gives it, and a <i>Raft peer ID</i>, which
 * changes whenever the member loses its Raft log. A <i>generation</i> is one cluster, from its forming until
 * {@code cluster recover} forms the next cluster from the same ledger. {@code GenerationMonitor} detects when two
 * generations run at once.
 */
@NullMarked
package io.blockdb.raft;

import org.jspecify.annotations.NullMarked;
