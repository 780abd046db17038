/**
 * Forms clusters, recovers them after the loss of a quorum, and adds, replaces and removes members. Raft defines
 * configuration changes, but not how the first configuration arises, or how a server that lost its disk returns.
 * Mistakes there create two clusters with one ledger, or let a server vote twice.
 *
 * <p><b>Structure.</b> {@link MemberState} defines a replica's phases, and ARCHITECTURE.md has the state diagram.
 * {@link Lifecycle} is the pure function {@code step(state, event)}, which returns the next state and a list of
 * {@link Action}s. {@link LifecycleRunner} executes them. {@link RaftDirectory} selects the Raft peer ID at startup,
 * and derives the phase from the Raft log and the marker files (the upper-case names below). {@link Membership} changes
 * the Raft configuration on the leader.
 *
 * <p><b>Why the transitions are pure.</b> A transition lists its side effects as actions, in an explicit order, and
 * every round begins by observing the markers again. A failed action is therefore resumed by the same code as a crash.
 * The package also makes no direct use of real files, clocks or threads, which {@code ArchitectureTest} enforces. So
 * {@code SimulationTest} runs it unchanged and deterministically, with crashes injected into its disk operations and
 * calls.
 *
 * <p><b>Forming.</b> These steps form the group of shard 0. {@code ShardBootstrap} chooses the founders of the other
 * shards, whose groups are formed first.
 * <ol>
 *   <li>Each server queries all configured peers, and passes their responses to {@link BootstrapPlanner}. If all
 *       respond and none has a group, the server with the longest ledger is the founder. The founder proceeds only if
 *       each peer's ledger is a prefix of its own, and each peer's {@code MemberIntent} agrees. An unknown intent never
 *       counts as agreement. Releases up to 0.4.0 send their intent only as text, which {@code ReleasedTexts} freezes;
 *       release 0.1 sends none, and is exempt.
 *   <li>The founder writes FORMING and prepares its ledger. After a crash here it has no Raft log, and repeats step 1.
 *   <li>It persists its peer ID, and starts a group with itself as the only voter. A crash before the group exists
 *       leads back to step 1. If the group exists but Ratis has not persisted its configuration, the server waits for
 *       the operator to run {@code cluster recover}.
 *   <li>The other servers join. The founder deletes FORMING once a majority of the servers are voters, and only then
 *       catches up and serves. After a crash, the marker makes it continue to wait. A founder without peers does not
 *       wait, and deletes the marker after catching up.
 * </ol>
 *
 * <p><b>Joining.</b> New, wiped and re-added servers all take this path.
 * <ol>
 *   <li>The server persists its peer ID, and copies and verifies the leader's blocks. If the leader lists its node ID
 *       under a lost peer ID, it writes REPLACING before the copy. After a crash it keeps the blocks and starts over,
 *       with a new peer ID unless it has the Raft log of another shard.
 *   <li>It records the Raft position of the copy, writes ENTERING, and starts Raft with an empty log. ENTERING without
 *       a log is stale, and ignored.
 *   <li>It asks the leader to add it, and repeats that request after any crash or leader change. The leader first reads
 *       the server's intent, to reject a delayed request. A replacement takes two configuration changes: the old ID
 *       becomes a non-voting vacancy, and then the new ID is added.
 *   <li>It deletes ENTERING and REPLACING, catches up, and serves. A restarted member begins with this step.
 * </ol>
 *
 * <p><b>Leaving.</b> A replica learns of its removal from the leader, or asks when it cannot catch up or has no leader.
 * It writes REMOVED, stops Raft, and deletes its log. After a crash with the log still present, it ignores the marker
 * and asks the leader again.
 *
 * <p><b>Recovery.</b> {@code cluster recover} only writes RECOVER. At the next start, {@link RaftDirectory} sets the
 * Raft logs aside, clears the other markers, and replaces RECOVER with RECOVERING. A crash before that repeats these
 * steps. The servers then form a new generation as above, after {@link FormerCluster} has checked that the old cluster
 * has no leader, and the server with the most up-to-date former log has replayed it. The replay skips what the ledger
 * already has, so it can be repeated. With {@code --rejoin}, a server replays nothing, and only joins a running
 * cluster. The former logs and RECOVERING are deleted only after the replica has caught up.
 *
 * <p><b>Invariants.</b> The simulation's {@code Invariants} checks these throughout each simulated history.
 * <ul>
 *   <li>A peer ID votes only with the log with which it was added. A server that starts without any log gets a new ID
 *       ({@code RaftDirectory#keepOrRenew}). A removed replica may return under its old ID with an empty log, but only
 *       through a new addition.
 *   <li>No second cluster forms without a recovery ({@code BootstrapPlanner#decide},
 *       {@code BootstrapPlanner#requireAwaited}).
 *   <li>The only copy of an acknowledged write is never deleted ({@code LifecycleRunner#isExcluded},
 *       {@code RaftDirectory#requireDispensable}).
 *   <li>Only the operator undoes a removal from the cluster. A removed replica waits for an invitation
 *       ({@code Lifecycle#search}), and a replacement is rejected if its predecessor was removed
 *       ({@code Membership#replace}).
 * </ul>
 *
 * <p>Successive configurations also differ by at most one voter, so their quorums overlap.
 * {@code ReplicationGroup#setMembers} enforces that, and {@code RaftRulesTest} checks the overlap.
 *
 * <p><b>Threads.</b> One worker at a time runs a replica's rounds. State changes and the actions that must precede them
 * hold the runner's monitor. Calls to other servers do not, and their result is dropped if the state has changed
 * meanwhile. {@code docs/internals/decisions/cluster.md} has the rejected alternatives.
 */
@NullMarked
package io.blockdb.raft.membership;

import org.jspecify.annotations.NullMarked;
