/**
 * Patches Apache Ratis by subclassing, proxies and reflection, mainly so that it keeps Raft's rules under power
 * failures, failed writes and races. {@code ArchitectureTest} confines other packages to Ratis's public API, and
 * {@link RatisVersion} pins the version. Each patch is marked in a comment as <i>Ratis patch "name"</i>, and
 * {@code docs/internals/decisions/ratis.md} lists all names with their tests.
 *
 * <p>{@link PatchedRpc} installs most patches: it wraps the gRPC transport in both directions, and creates the
 * {@link FollowerAppender}s. {@link RaftCallFilter} sees incoming messages first, and {@link DurableStateMachine} hooks
 * into the log's fsync. A <i>division</i> is Ratis's server for one Raft group (RaftServerImpl). Below, the upper-case
 * names are among the rules that {@code RaftRulesTest} checks on real members under injected faults.
 *
 * <p><b>A follower acknowledges only durable entries</b> (CONFIRMED_IS_DURABLE, COMMIT_IS_DURABLE). Ratis's flushIndex
 * can cover entries that were never synced, and {@code RaftServerImpl#appendEntriesAsync} acknowledges entries that its
 * log already has without waiting for their fsync. {@link AppendQueue} therefore handles each AppendEntries request
 * that has entries in these steps (heartbeats bypass it):
 * <ol>
 *   <li>Wait for the response to the previous request, so that no truncation is running.
 *   <li>If the term is new, become a follower and persist the term.
 *   <li>Append under the division's lock.
 *   <li>Respond once flushIndex covers the entries, and reject the request if the term has changed meanwhile.
 * </ol>
 *
 * <p>A crash before step 4 loses only entries that this follower has not acknowledged. At the next start,
 * {@link TornEntry} truncates a torn write, and {@link LogSegments} syncs the remaining log, because Ratis treats
 * everything that it finds as durable. For a crash after step 4, {@code DurableStateMachine#flush} has already synced
 * the directory entry of a new segment and the preceding truncation, which SegmentedRaftLogWorker omits. A new leader
 * sends no entries until its own truncation has ended ({@code FollowerAppender#awaitOwnLog}).
 *
 * <p><b>Term and vote are durable before any promise</b> (TERM_IS_DURABLE). {@code ServerState#persistMetadata} renames
 * raft-meta without syncing the directory, and leaves it empty after a failed write. {@link VoteFile} syncs it and
 * keeps a copy, before any vote request, vote response or acknowledgement of entries in a new term. Pre-votes promise
 * nothing, and are exempt. A crash before the sync can lose only a promise that was not sent. At startup, an empty file
 * is restored from the copy.
 *
 * <p><b>One vote per term</b> (ONE_VOTE, ONE_LEADER). LeaderElection locks its ServerInterface adapter instead of the
 * division, so a candidate could vote for itself and for a rival at once. {@link ElectionLock} adds the right lock.
 * {@link RaftCallFilter} rejects messages for another peer ID, so a server at a lost member's address cannot vote for
 * that member.
 *
 * <p><b>Leader completeness</b> (VOTE_RESPECTS_CONFIRMED, LEADER_HAS_COMMITTED). Ratis releases the division's lock
 * between checking the term and appending, so a vote in between could ignore entries that the old leader then counts.
 * Step 3 holds the lock throughout.
 *
 * <p><b>A server uses the latest configuration in its log</b> (MAJORITIES_OVERLAP). Ratis drops configuration entries
 * on repeated or truncating appends, which {@link AppendQueue} reapplies. Ratis also adopts the configuration of a
 * stale InstallSnapshot request, which {@link RaftCallFilter} rejects. A failed write leaves
 * raft-meta.conf empty. {@link ConfigurationFiles} then deletes it, and {@code DurableStateMachine#storeMembers}
 * rewrites it before the log is purged.
 *
 * <p><b>A reachable quorum makes progress</b> (PROGRESS). {@link VoteHandler} grants votes to candidates outside the
 * voter's configuration if their log and term are strictly newer, and stops pre-votes from resetting the election timer
 * in FollowerState. {@link Divisions} lets a new member vote before a leader has confirmed its addition, and clears a
 * failed leadership transfer. {@link FollowerAppender}, a GrpcLogAppender, resends unacknowledged and lost entries, and
 * keeps a leaving member from getting the longest log.
 *
 * <p><b>Speed and memory.</b> {@link DirectAppender}, {@link AwaitedCommits}, {@link NoOpMetricRegistries},
 * {@link PlainTermIndex}, {@link LogWriteBuffer} and {@link LogCache} protect no rule. They save thread handoffs,
 * messages, CPU time and memory.
 *
 * <p><b>Threads.</b> Network threads are shared by all groups, so they must not wait for a disk. {@link AppendQueue}
 * moves a request to a worker if it must queue or persist a term, and {@link RaftCallFilter} admits a message on a
 * network thread only from the current term's known leader. Changes of term, vote and role take the division's monitor.
 *
 * <p>{@code AppendQueueTest}, {@code VoteHandlerTest} and {@code FollowerAppenderTest} test single patches.
 * {@code RatisAssumptionsTest} detects when another Ratis version calls its appender in a different order.
 */
@NullMarked
package io.blockdb.raft.ratis;

import org.jspecify.annotations.NullMarked;
