/**
 * Replication: the ledger as a state machine of Apache Ratis. The only module that uses Ratis.
 *
 * <p>{@code RaftMember} joins the parts of one replica, which are in the subpackages. {@code ShardedMember} has one
 * for each shard that it holds, and {@code RaftHost} has what they share.
 *
 * <p>A replica is a member's copy of a ledger. A generation is a cluster from its forming until {@code cluster
 * recover} forms the next one with the same ledger.
 */
@NullMarked
package io.blockdb.raft;

import org.jspecify.annotations.NullMarked;
