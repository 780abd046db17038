/**
 * The core of one replica's Raft group, on which the other replication packages build.
 *
 * <p>{@link ReplicationGroup} is the facade over Ratis: it submits proposals, reports the leader and the configuration
 * ({@link GroupMembers}), and starts and stops the local Raft instance. {@link LedgerStateMachine} applies committed
 * entries to the ledger.
 *
 * <p>{@link MemberService} defines the RPCs between members other than Raft's own. {@link PeerDirectory} uses it to
 * collect each peer's {@link MemberInfo}, and summarises those as {@link MemberStatus}. {@link MemberConfig} and
 * {@link ShardSettings} hold the settings, and {@link MemberThreads} runs a replica's background tasks.
 */
@NullMarked
package io.blockdb.raft.group;

import org.jspecify.annotations.NullMarked;
