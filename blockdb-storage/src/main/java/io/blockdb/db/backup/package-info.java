/**
 * Writes and verifies backups. A <i>snapshot backup</i> is a copy in a directory: {@code Backup} writes that of one
 * ledger, and {@code CutBackup} that of all shards. The rest of this comment describes the <i>continuous backup</i>.
 * The package {@code io.blockdb.server.backup} decides which server writes it, and {@code io.blockdb.db.restore}
 * restores it. docs/internals/formats.md specifies the objects, and docs/internals/decisions/copies.md gives the
 * rejected alternatives.
 *
 * <p>The continuous backup is log shipping to write-once objects, with compaction. It must survive crashes and
 * competing writers, and must be able to erase values although its other objects may be under S3 Object Lock. A
 * <i>step</i> is a numbered object with the next blocks of all shards. Its erasable values are in separate objects,
 * which are never locked. A <i>restore point</i> is a numbered object that commits a prefix of the steps as a
 * consistent cross-shard snapshot, with its checkpoints. A <i>pack file</i> replaces a range of steps and points, and
 * also consists of an object with blocks and one with values.
 * <h2>Protocol, and what a crash leaves</h2>
 * <ol>
 *   <li><b>Acquire the lease</b> ({@code WriterLease}), which keeps clones and restored copies out. After a crash, the
 *       next process inherits it if a surviving member knows its token, and otherwise waits for its expiry. Consistency
 *       does not depend on the lease: every object is created by a conditional write, so only one writer wins each step
 *       or point number. That write is atomic, so a crash leaves the whole object or none.
 *   <li><b>Upload steps</b> ({@code BucketWriter}), each before its values. An ordinary restore ignores the steps after
 *       the newest point. After a crash, the next writer compares those steps with its ledgers, adopts them, and
 *       uploads any missing values.
 *   <li><b>Write a restore point.</b> This is the commit point. If a step lacks a value because it was erased after the
 *       snapshot was taken, the point is deferred to a later snapshot that includes the erasure entry. After a failed
 *       request, the writer reads the bucket to learn the outcome.
 *   <li><b>Erase</b> ({@code BucketEraser}). For the erasure entries that the point covers, write the next generation
 *       of each affected values object, and delete all versions of the older ones. A later point records the
 *       completion. After a crash, the next writer reads the unfinished erasures from the ledgers, and repeats them,
 *       which is idempotent.
 *   <li><b>Pack</b> ({@code PackWriter}, {@code PackStore}). Build a pack file from the ledgers, write a restore point,
 *       upload the values and then the blocks, and read both back. Small interim pack files are later merged into final
 *       ones in the same way. A crash between the two uploads leaves an incomplete pack file, which the next writer
 *       rebuilds. Until then, a restore reads the objects that it was to replace.
 *   <li><b>Delete</b> what pack files have replaced ({@code BucketCleaner}): values at once, steps and points after a
 *       day, and nothing before its lock expires. A crash leaves only redundant objects, which a later listing finds.
 * </ol>
 *
 * <p>{@code BucketScrubber} rereads the backup in the background, and any missing or corrupt step or pack file is
 * repaired by writing a pack file from the ledgers. {@code LockRenewer} extends the object locks. {@code BucketAudit}
 * verifies a backup, which it reads with {@code BucketScanner}.
 * <h2>Invariants</h2>
 * <ul>
 *   <li>The writer extends a backup only if its ledgers contain the backup's blocks
 *       ({@code SourceLedgers#requireOurs}). It verifies each block before uploading it ({@code SourceLedgers#read}).
 *   <li>The newest restore point has an erasure entry for every value that is missing from the steps and pack files
 *       that it covers ({@code BucketWriter#copy}, {@code BucketWriter#preparePack}). The exception is an unreadable
 *       values object, which the eraser deletes and a repair replaces.
 *   <li>An erasure is reported as complete only after every version with the value has been deleted
 *       ({@code BucketWriter#finish}). A former writer's late request can bring the value back, so a new writer
 *       searches for such objects ({@code BucketCleaner#deleteLateValues}, {@code PackStore#checkValues}).
 *   <li>The cleaner deletes a packed object only if no pack file is known to be corrupt, and the replacing one was
 *       compared with the ledgers in the last five minutes ({@code PackStore#canReplace}).
 *   <li>Once a backup exists, its writer puts no data into the empty mount point if the backup's disk is unmounted
 *       ({@code BucketObjects#whileBackupExists}).
 * </ul>
 * <h2>Threads and tests</h2>
 * One thread uploads. A second one, the maintenance thread, runs {@code BucketMaintainer} for erasing, packing and
 * deleting, so a pack file built before an erasure is never uploaded after it. It also uploads when it needs a restore
 * point, so {@code BucketWriter} is synchronised. A third thread may renew the lease, because one upload can outlast
 * it.
 *
 * <p>{@code ContinuousBackupTest} injects crashes into uploads and erasures, and {@code BackupPacksTest} fails or
 * stalls a leader's requests while its successor erases and packs. See also {@code BackupLeaseTest},
 * {@code BackupDamageTest} and {@code BackupUnmountTest}.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.backup;

import org.jspecify.annotations.NullMarked;
