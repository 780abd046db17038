/**
 * The write path of a cluster. Any member accepts writes, and must apply each at most once and learn its outcome, even
 * if the leader changes. A <i>proposal</i> is a group of batches that {@code CommitPipeline} has collected (group
 * commit). The Raft log, not the ledger, makes it durable.
 *
 * <h2>Steps</h2>
 *
 * <ol>
 *   <li>{@code Proposer} tags the proposal with the current term, a random proposer id and a number
 *       ({@code ProposalHeader}), and sends it to the leader.
 *   <li>The leader may merge it with other members' small proposals of the same term ({@code ProposalMerger}). It adds
 *       the timestamp, appends the entry to the Raft log, and replicates it.
 *   <li>Each follower acknowledges the entry after an fsync ({@code AppendQueue}). The entry is committed once a quorum
 *       that includes the leader has synced it.
 *   <li>Every member applies it ({@code LedgerStateMachine}). The proposing member recognises its id and number, and
 *       responds to its clients. The leader's reply to step 1 never signals success.
 *   <li>The ledger is synced later, before the member signs the block or purges that part of the Raft log
 *       ({@code LogPurger}).
 * </ol>
 *
 * <h2>Terms and resubmission</h2>
 *
 * <p>The term is a fencing token: state machines ignore a proposal that was logged in another term than its own. A
 * proposer resubmits, under a new number, only when the earlier submission can never take effect: the leader did not
 * append it, it was ignored, or an entry of a later term was applied first. A broken connection proves none of these,
 * so the proposer keeps waiting. After 10 seconds, a submitted proposal fails with an {@code OutcomeUnknownException}.
 * One that found no leader fails with a {@code ReadOnlyException}, and wrote nothing.
 *
 * <h2>Three kinds of waiting</h2>
 *
 * <p>A Raft round costs as much CPU time as many writes, so each replica has only one group in flight. Three bounded
 * delays make the rounds fuller. They affect only performance, and do not delay a cluster's only writer.
 *
 * <ul>
 *   <li>A member waits for the writers of its previous group to send their next batches ({@code GroupLinger}), for at
 *       most the previous round's duration or 5 ms, whichever is shorter.
 *   <li>The leader holds back small proposals while a round is in flight, for at most 20 ms. It then waits for the next
 *       proposals of that round's busy members (those that returned promptly with several batches), with the same limit
 *       as the linger ({@code ProposalMerger}).
 *   <li>On a member with several shards and fewer than two cores per shard, shards take turns instead, waiting at most
 *       50 ms ({@code MemberThreads#awaitTurn}). Its groups neither linger nor merge.
 * </ul>
 *
 * <h2>Crashes</h2>
 *
 * <ul>
 *   <li>If the leader crashes in steps 1 to 3, its successor either commits the entry or lacks it. The proposer finds
 *       out by applying the log, and resubmits in the second case.
 *   <li>If the proposing member crashes before it responds, the outcome is unknown to the client. Pending proposals are
 *       kept only in memory, so none is resubmitted after the restart.
 *   <li>If a member crashes before step 5, the missing blocks are replayed from the Raft log. Each block records the
 *       term and index of its entry ({@code RaftPositions}), so no entry is applied twice.
 *   <li>A member that fetches blocks instead of applying entries cannot see the outcomes of its pending proposals. It
 *       fails them as unknown ({@code Proposer#abandon}), because resubmitting could duplicate them.
 * </ul>
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A proposal takes effect at most once ({@code Proposer#reached}, {@code LedgerStateMachine#applyWhenPossible};
 *       tested by {@code MergedWritesTest}).
 *   <li>An acknowledged write is committed, and applied on the member that proposed it ({@code Proposer#applied};
 *       tested by {@code KilledLeaderTest}).
 *   <li>A merged entry has one term and fits into one block ({@code ProposalMerger#appendDue}; tested by
 *       {@code ProposalMergerTest}).
 * </ul>
 *
 * <p>Threading: the thread that leads the commit pipeline lingers and sends. The leader appends from the thread that
 * delivered a proposal, or from a worker after a delay. Ratis's apply thread completes the proposals, and workers
 * resubmit them. See docs/internals/decisions/cluster.md for rejected alternatives, and {@code MergedProposal} for the
 * format of merged entries.
 */
@NullMarked
package io.blockdb.raft.writes;

import org.jspecify.annotations.NullMarked;
