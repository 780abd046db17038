/**
 * The write path: turns concurrent writes into blocks of the ledger, which is also the write-ahead log (WAL). An fsync
 * costs far more than a write, so the package uses <i>group commit</i>: one thread commits the batches of all waiting
 * writers, with one block and one fsync.
 *
 * <h2>Applied, synced and published</h2>
 *
 * <p>A block is <i>applied</i> once it is appended to the ledger and inserted into the memtable, so that later batches
 * are checked against it. It is <i>synced</i> once an fsync has covered it, and <i>published</i> once readers see it.
 * {@code LedgerState} tracks all three.
 *
 * <h2>Steps in a standalone database</h2>
 *
 * <p>Before step 1, {@code Transactions} lets a write wait for the locks on its keys.
 *
 * <ol>
 *   <li>Prepare, in the writer's thread. {@code WritePath} generates the salts, {@code RuleViolations} checks the table
 *       constraints, and {@code Batch} encodes and hashes the entries. The result of the check travels with the batch,
 *       so replicas never evaluate constraints.
 *   <li>Group. If background tasks are behind, {@code WriteThrottle} first applies backpressure. In
 *       {@code CommitPipeline}, one writer becomes the <i>group leader</i>, and takes the queued batches that fit into
 *       a block. An uncontended writer leads at once, without a hand-off to another thread.
 *   <li>Order. A {@code Replication} adds a timestamp, which makes the group a <i>proposal</i>.
 *       {@code LocalReplication} applies it directly. A cluster sends it through the Raft log, which provides the
 *       durability there, so a member publishes without the fsync of step 5.
 *   <li>Apply. {@code BlockAppender} accepts or rejects each batch ({@code BatchDecider}), appends one block
 *       ({@code Ledger}), and inserts its entries into the memtable ({@code LsmIndex}).
 *   <li>Sync, publish and acknowledge, in that order. If {@code wal_sync_interval} is above 0, the fsync is left to
 *       {@code BackgroundSync}.
 * </ol>
 *
 * <p>Background tasks later flush memtables, compact SSTables, sign checkpoints and compress sealed segments. An
 * unsynced single put skips the queue if no other thread is writing and no check can reject it:
 * {@code SinglePutFastPath} appends the same block directly.
 *
 * <h2>Locks and threads</h2>
 *
 * <ul>
 *   <li>The leader flag of {@code CommitPipeline} orders the groups. A standalone leader keeps it from step 2 to step
 *       5, so the next group gathers during the fsync. The leader is a writer's thread. For asynchronous batches it is
 *       the thread blockdb-commit, or one that the caller lends.
 *   <li>The commit lock ({@code LsmIndex#commitLock}) is taken next. It orders applying and publishing, and its holder
 *       is called the <i>committer</i>. A write stall is awaited before this lock is taken, and the fsync of step 5
 *       runs without it.
 *   <li>The sync lock of {@code ActiveSegment} is taken last. It orders fsyncs and the sealing of a full segment.
 * </ul>
 *
 * <h2>Crashes and failures</h2>
 *
 * <p>A crash in steps 1 to 3 has written nothing. From step 4 until the fsync, the block may survive whole, be lost, or
 * be torn and truncated by recovery. After the fsync it survives, although the writer may not have been acknowledged; a
 * request id makes the retry idempotent. {@code DatabaseOpener} refills the memtable from the ledger. With a sync
 * interval, a power failure can also lose the newest acknowledged writes, but a crash of the process cannot.
 *
 * <p>A failed ledger write or fsync gives the group an {@code OutcomeUnknownException}, and makes the database
 * read-only until it is reopened. The fsync is never retried, because a retry would succeed although the data is lost.
 * The exceptions are a lack of disk space and a failure to create the next segment: these reject the group with nothing
 * written, and the next write tries again.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>In a standalone database without a sync interval, a block is synced before it is published or acknowledged
 *       ({@code LocalReplication#replicate}; {@code CrashTest}, {@code KillTest}).
 *   <li>A write is published before it is acknowledged, so writers see their own writes
 *       ({@code LocalReplication#replicate}).
 *   <li>A batch is atomic: it never spans blocks, and only whole blocks are published ({@code CommitPipelineTest},
 *       {@code ReadersTest}).
 *   <li>Blocks have gapless heights and sequences, and timestamps that never decrease ({@code ProposedBlock},
 *       {@code Ledger#append}).
 *   <li>Step 4 depends only on the ledger and the proposal, so all replicas build the same block
 *       ({@code ReplicaContractTest}). The fast path builds that block too ({@code LonePutsTest}).
 *   <li>There is one group leader at a time, and each batch completes exactly once, also during a failure or a close
 *       ({@code CommitPipeline}; {@code FailureUnderLoadTest}).
 * </ul>
 *
 * <p>See docs/internals/decisions/ledger-files.md for the rejected alternatives. Not API: this package may change
 * without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.commit;

import org.jspecify.annotations.NullMarked;
