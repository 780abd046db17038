/**
 * Replication: the ledger as a state machine of Apache Ratis. The only module that uses Ratis.
 *
 * <p>{@code Proposer} writes, {@code LinearizableReads} reads, and {@code GroupJoiner} forms or joins a group.
 * {@code BlockTransfer} copies the blocks that a member lacks, and {@code DivergenceDetector} compares the ledgers.
 * {@code RulesVersionGate} decides what may be proposed during an upgrade. {@code ShardedMember} has one
 * {@code RaftMember} for each shard that it holds.
 *
 * <p>A replica is a member's copy of a ledger. A generation is a cluster from its forming until {@code cluster recover}
 * forms the next one with the same ledger.
 */
@NullMarked
package io.blockdb.raft;

import org.jspecify.annotations.NullMarked;
