/**
 * The types through which a server drives the continuous backup of {@code db.backup}, and the files in which a data
 * directory records its backups. Signatures of the released API mention most of these types, so they cannot move.
 *
 * <p>The server implements {@code BackupHost}, configures the writer with a {@code BucketPolicy}, and runs its
 * {@code BucketMaintenance}. Before writing, it compares each {@code ComparedLedger} with the {@code BackupEnd}, and
 * obtains a {@code BackupDifference} if they differ. {@code BreakList} holds the recording gaps that explain such a
 * difference.
 *
 * <p>An erasure must report every backup that may still contain the value. {@code BackupWriterFile} therefore records
 * the current continuous backup, {@code FormerBackups} the earlier ones, and {@code CopyListFile} the {@code CopyList}
 * of all members' snapshot backups.
 */
@NullMarked
package io.blockdb.db.copies;

import org.jspecify.annotations.NullMarked;
