/**
 * Runs the continuous backup on a server or a cluster. This package decides <i>who</i> writes the backup, and
 * <i>whether</i> that is safe. The package {@code io.blockdb.db.backup} describes what is written: steps, restore
 * points, pack files and the lease. docs/internals/decisions/copies.md gives the reasons and the rejected alternatives.
 *
 * <p>The problem is that a data directory may have been restored, rolled back, lost or cloned. Its server must then
 * neither extend the backup with another history, nor erase values that a legal hold in the backup protects. The
 * solution is a comparison before writing, followed by log shipping from one leased writer: the leader of shard 0, or a
 * standalone server.
 * <h2>Life cycle</h2>
 * <ol>
 *   <li><b>Compare.</b> The result of comparing the ledgers with the backup is a {@code BackupFinding}.
 *       {@code FirstStartCheck} compares before a standalone server opens its directory for writing, and before a
 *       member forms a Raft group from its own ledger. It skips most of that for a directory that has used the backup
 *       before. {@code LateStartCheck} compares on the running leader: before its first upload in this process, and
 *       again whenever the writer rejects the backup.
 *   <li><b>Decide.</b> The pure function {@code BackupDecision#of} determines whether the server proceeds, retries,
 *       runs without backup, or exits. {@code BackupState} persists a {@code BackupConflict} for the next start, and
 *       the leader sends it to the other members.
 *   <li><b>Acquire the lease.</b> {@code WriterLease} admits one process at a time, under the name and token from
 *       {@code NodeBackupHost}. A new leader inherits the lease if a running member has heard the holder's token
 *       ({@code BackupMembers}).
 *   <li><b>Upload.</b> At each interval, {@code BackupUploader} uploads the new blocks from the {@code BackupFeed}
 *       through {@code BucketWriter}. There is no queue, because the ledger is the queue. {@code BackupLag} bounds the
 *       age of the writes that are not uploaded yet.
 *   <li><b>Stop.</b> A stopping server exits with 0 only once the backup has its acknowledged writes, or a running
 *       member has taken over that obligation ({@code BackupShutdown}). A member that was removed from its cluster owes
 *       nothing. {@code FinalUpload} uploads the writes, from the {@code OwnReplicas} if there is no quorum. A cluster
 *       releases the lease only when the stop ends its majority, unless a member runs a release without tokens.
 * </ol>
 * <h2>After a crash</h2>
 * <ul>
 *   <li>Comparing and deciding write nothing to the backup, and are repeated after the next start. A recorded conflict
 *       applies even if the bucket is then unreachable.
 *   <li>A crash after acquiring the lease, or during an upload, leaves the lease held. In a cluster, the next leader
 *       inherits it at once if a surviving member has heard the token. Otherwise uploads pause until it expires,
 *       normally after 30 seconds, and {@code BackupStatusFile} carries that wait across further restarts. The next
 *       writer finds the end of the backup in the bucket.
 *   <li>After a crash during the stop, as after any other, {@code BackupStatusFile} still says that a final upload is
 *       owed, so the next process cannot exit with 0 before it has settled that.
 * </ul>
 * <h2>Invariants</h2>
 * <ul>
 *   <li>If all members have exited with 0, the backup has every acknowledged write ({@code BackupShutdown}).
 *   <li>A clone of a server's disk writes nothing to the backup while the original renews its lease. Once the clone has
 *       seen two renewals, it takes over only if an operator allows that ({@code WriterLease},
 *       {@code NodeBackupHost#cloneDetected}).
 *   <li>A backup that must exist is never begun anew in an empty bucket, which may be an unmounted disk
 *       ({@code NodeBackupHost#beforeNewBackup}).
 *   <li>Background erasure pauses while an expected backup has not been compared, or has blocks that the database lacks
 *       ({@code BackupState#whyErasurePauses}). A follower does not wait for the comparison if its leader's release
 *       cannot report it.
 *   <li>The reported lag is at least the age of the oldest acknowledged write that the backup lacks
 *       ({@code BackupLag}), except on a follower whose leader's release does not send it.
 * </ul>
 * <h2>Threads and tests</h2>
 * {@code BackupTask} owns three threads: one compares and uploads, one renews the lease, and one does the maintenance
 * (erasure, object locks and pack files). Requests wait for an erasure in {@code ErasureWaiters}. Members communicate
 * by direct requests, never through the Raft log.
 *
 * <p>These classes run unchanged in a deterministic simulation, {@code BackupSimulationTest}, which replaces the
 * {@code BackupEnvironment}, models Raft, and checks the rules in {@code BackupInvariants}. {@code BackupDecisionTest}
 * covers the decisions, and {@code ClusterStopBackupTest} stops real members.
 *
 * <p>The package also has two classes for snapshot backups: {@code ClusterBackup} writes one of all shards, and
 * {@code MemberCopies} tracks those of all members.
 */
@NullMarked
package io.blockdb.server.backup;

import org.jspecify.annotations.NullMarked;
