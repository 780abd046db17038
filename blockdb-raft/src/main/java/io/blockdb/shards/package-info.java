/**
 * Makes several ledgers (shards), each with its own Raft group, act as one database. {@code ShardedStore} and
 * {@code Shards} are the entry points. {@code CrossShardReads} documents consistent snapshots. Each shard has a copy of
 * every table, index, constraint and legal hold: {@code SchemaChanges} changes the copies, and
 * {@code DefinitionAgreement} repairs them after a shard has lost blocks.
 *
 * <h2>Two-phase commit</h2>
 *
 * <p>A transaction on several shards must commit in all or none, whichever members fail. One shard, normally
 * that of its first write, is its <i>home</i>, and stores the commit record. The other shards are participants. A
 * <i>part</i> is a participant's prepared reads and writes. {@code TwoPhaseCoordinator} runs on the member that handles
 * the request, and keeps no durable state. Once the shards' write throttles have admitted the transaction, the
 * coordinator sends these steps to each shard's {@code LocalParticipant}. Small steps share calls through
 * {@code StepBatcher}, unless they are retried or must wait for a lock. Each step is a Raft write, which
 * {@code PartRules} validates on every replica.
 *
 * <ol>
 *   <li><b>Prepare.</b> In parallel, each participant checks its conditions and appends its part to its ledger. The
 *       writes are durable but invisible. The part locks the keys that it reads and writes.
 *   <li><b>Commit.</b> The home checks its own conditions, and appends its writes and the commit record as one batch.
 *       It does not prepare first (the last-agent optimisation). This is the commit point, after which the client gets
 *       its response.
 *   <li><b>Resolve.</b> Asynchronously, each participant applies its writes and releases its locks. A write or a
 *       consistent read that meets an unresolved part looks up the outcome at the home, and resolves the part itself if
 *       there is one.
 * </ol>
 *
 * <h2>Recovery</h2>
 *
 * <p>If a part stays prepared for 1 to 8 seconds, {@code InDoubtResolver} on the participant's leader requests an abort
 * from the home. The home's Raft log orders that request and a late commit, and the first one wins. A premature timeout
 * therefore costs a retry, never atomicity.
 *
 * <ul>
 *   <li>If the coordinator crashes before step 2, the prepared parts time out and are aborted. If a prepare fails, the
 *       coordinator aborts the prepared parts itself, and never sends the commit.
 *   <li>If the coordinator crashes during step 2, the home's log determines the outcome as above. If the commit fails
 *       or its response is lost, the coordinator requests the abort itself, and reports whichever outcome the home
 *       returns. If the home is unreachable, the client gets an {@code OutcomeUnknownException}.
 *   <li>If the coordinator crashes after the commit point, the abort request returns the commit record, and the
 *       remaining participants apply their writes.
 *   <li>If a shard's leader crashes, its successor has the same parts, locks and outcomes, because all are derived from
 *       the ledger ({@code OpenParts}). While the home has no quorum, its in-doubt parts keep their locks.
 * </ul>
 *
 * <h2>Deadlocks</h2>
 *
 * <p>No member sees all waiters, so prepared parts use wait-die instead of deadlock detection: an older transaction
 * waits for a younger one, and a younger one aborts ({@code LocalParticipant#write}). A retried batch keeps its
 * original start time, so it gains priority over newer ones. Lock waits and retries each give up after 10 seconds.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A shard records at most one outcome per transaction, and then rejects a late prepare or commit
 *       ({@code PartRules#begin}).
 *   <li>The commit is sent only after every participant has prepared ({@code TwoPhaseCoordinator#attempt}).
 *   <li>A participant applies its writes only if the home's outcome is a commit ({@code OutcomeEntry#forParts}). It
 *       applies them as prepared, without validating them again ({@code PartRules#resolve}).
 *   <li>Every step is safe to repeat ({@code PartRules#begin}). Clocks decide only who waits and when a part times out.
 * </ul>
 *
 * <p>{@code ProtocolTest} checks these rules, and {@code MistakesTest} loses, repeats and delays the call of each step.
 * {@code SharedStepsTest} covers batching.
 *
 * <p>Threading: a batched step continues in the thread that completes its reply, and must not block it. Lock waits,
 * retries and recovery run in worker threads. See docs/internals/decisions/cluster.md for rejected alternatives, and
 * the section Shards of docs/internals/LEDGER.md for the entries' formats.
 */
@NullMarked
package io.blockdb.shards;

import org.jspecify.annotations.NullMarked;
