/**
 * Erases values on request ({@code ErasureOperations}, {@code RevisionEraser}) or by age ({@code RetentionSweeper}),
 * and frees their disk space.
 *
 * <h2>The problem</h2>
 *
 * <p>A value must be destroyed inside an append-only, hash-chained log, and in everything derived or copied from it. An
 * erasable entry's leaf contains a salted hash in place of its value. So value and salt can be overwritten, while the
 * hash remains and all proofs stay valid. Overwriting is not atomic, so erasure uses write-ahead logging: a durable
 * intent record, then idempotent physical steps, which are redone after a crash.
 *
 * <h2>Steps</h2>
 *
 * <ol>
 *   <li><b>Commit.</b> The erasure is an ordinary write to {@code _erasures}. Once that entry is visible, reads report
 *       the value as erased, even in older snapshots. {@code ErasureQueue} holds it as pending.
 *   <li><b>Sync.</b> {@code ErasureExecutor} syncs the ledger, and records its end in {@code ledger/HEAD}. Otherwise
 *       recovery could lose the erasure, or mistake a half-overwritten value for a torn write.
 *   <li><b>Clean the secondary indexes.</b> This comes before step 4, because the value is needed to find its index
 *       entries.
 *   <li><b>Overwrite</b> the value and salt with zeros in place, and sync. This releases callers that wait for the
 *       erasure.
 *   <li><b>Record</b> in the manifest the sequence below which all erasures are complete.
 *   <li><b>Reclaim the space.</b> Later, {@code SpaceReclaimer} has {@code SegmentThinner} replace the segment's file
 *       with one that omits the zeros, but reads as the same bytes. The old file is overwritten before it is deleted,
 *       because a later erasure could not reach its other values in free disk blocks. A file that a backup shares
 *       through a hard link is only unlinked.
 * </ol>
 *
 * <p>In a cluster, each member runs steps 2 to 6 itself. The value is also in its Raft log, so {@code LogPurger} purges
 * that log past the erasure, independently of those steps. {@code ErasureTracker} checks which members have both
 * overwritten and purged. {@code BucketEraser} removes the value from the continuous backup. Snapshot backups and
 * quarantined files keep it, and are listed for the operator.
 *
 * <h2>After a crash</h2>
 *
 * <ul>
 *   <li>Until the sync of step 2, the erasure is either committed or absent, and the value is untouched. With
 *       {@code wal_sync_interval} above 0, a power failure can lose even an acknowledged erasure until then, like any
 *       other write.
 *   <li>Until step 5 is done, the next open queues every erasure at or above the manifest's sequence, and repeats steps
 *       2 to 5. A value may be half overwritten meanwhile, which is not corruption while its erasure is pending
 *       ({@code ErasureCheck}).
 *   <li>In step 6, the segment has either its old or its new file. The next erasure or reclamation in that segment
 *       first overwrites and deletes the leftover copy.
 *   <li>A restarted member does not know where in its Raft log the erasures were. If its ledger has any, it purges the
 *       log up to its applied position.
 *   <li>A retention sweep commits its progress in {@code _sweeps} in the same batch as its erasures, so any member can
 *       resume it.
 * </ul>
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A value is overwritten only after its erasure is visible and durable ({@code ErasureExecutor#step}), and a
 *       durable erasure is completed after any crash ({@code ErasureCrashTest}).
 *   <li>A reader gets either the whole value or its erasure
 *       ({@code ErasureTest#concurrentReadersGetTheValueOrItsErasure}).
 *   <li>A completed erasure leaves nothing of the value in the ledger or the indexes
 *       ({@code ErasureTest#nothingOfAnErasedValueIsLeftInAnyFile},
 *       {@code BulkErasureTest#afterACrashAFinishedErasureHasLeftNoCopy}).
 *   <li>The manifest's sequence never passes a pending erasure ({@code ErasureQueue#doneThrough}). One in a corrupt
 *       block stays pending without blocking the others.
 *   <li>No value is overwritten while a segment is being copied for reclamation, because the copy could bring it back
 *       ({@code ErasureQueue#overwriteLock}). Reclamation changes no offset or hash ({@code ThinSegmentsTest}).
 *   <li>A block that was copied without a value stays invisible until that value's erasure has arrived
 *       ({@code ErasureQueue#tryPublish}, {@code ErasureTest#blockWithoutAValueIsServedAfterItsErasure}).
 *       On a member, this survives crashes and restarts, and scrubbing and signing wait too ({@code UnfinishedCopy},
 *       {@code InterruptedCopyTest}).
 *   <li>A value that is missing without an erasure is never served as erased. In an unfinished copy it makes the
 *       transfer fail, and otherwise a read reports corruption. {@code verify} always reports it.
 *   <li>Legal holds and retention rules are enforced when the erasure is applied, whatever its proposer has checked
 *       ({@code RetentionRulesTest}).
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * <p>The caller or the retention task commits step 1. The index maintenance thread runs steps 2 to 5 for many erasures
 * at once, and flushes memtables in between. Step 6 has its own background task. While that task holds the overwrite
 * lock, the maintenance thread postpones erasures instead of blocking.
 *
 * <p>See docs/internals/decisions/erasure.md for rejected alternatives.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.erasure;

import org.jspecify.annotations.NullMarked;
