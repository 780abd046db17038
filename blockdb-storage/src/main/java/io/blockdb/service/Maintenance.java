package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.RevisionScope;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The administrative operations on a local or remote database: erasure, key management and snapshot backups.
 * {@link ErrorCode} classifies the exceptions that the methods throw.
 *
 * <p>Threading: thread-safe. Calls block.
 */
public interface Maintenance {
    /**
     * Erases the value of one entry, and returns once the value has been overwritten in the ledger.
     *
     * @param author who erases the value. A server uses only the end user and the reference from this string, and
     *     records the authenticated caller as the principal
     * @param timeout how long to wait for the cluster's members to finish; null for the server's default
     */
    ErasedValue erase(
            TableName table, byte[] key, long sequence, String reason, String author, @Nullable Duration timeout)
            throws IOException;

    /**
     * Erases the values of all revisions of a key, or of all but the newest, like {@code BlockDb.eraseRevisions}. The
     * author and the timeout work as in {@link #erase}.
     */
    ErasedRecord eraseRevisions(
            TableName table, byte[] key, RevisionScope scope, String reason, String author, @Nullable Duration timeout)
            throws IOException;

    /**
     * Resumes age-based erasure in all ledgers, after a restore, recovery or repair has paused it. See
     * {@code Retention.resume}.
     *
     * @param dryRun whether to return the reasons for the pause without resuming
     * @param author who resumes erasure; a server records the authenticated caller instead
     * @return a sentence for each recording gap that paused erasure
     */
    List<String> resumeErasure(boolean dryRun, String author) throws IOException;

    /**
     * Prepares, rotates or replaces the signing key.
     *
     * @param author who changes the key; a server records the authenticated caller instead
     */
    KeyRotation changeKey(KeyChange change, String author) throws IOException;

    /**
     * Records that a retired signing key was compromised, like {@code BlockDb.reportStolenKey}. A server records the
     * authenticated caller as the author.
     *
     * @param kept a checkpoint saved before the compromise, at which the key's validity ends; null to end the validity
     *     at the key's retirement
     * @return true if the report is in the ledger; false if the report is in effect, but still waits to be appended
     */
    boolean reportStolenKey(String keyId, @Nullable Checkpoint kept) throws IOException;

    /**
     * Writes a snapshot backup to a directory on the database's own machine. A server accepts only a name within its
     * {@code backup_dir}.
     */
    BackupReport backup(Path directory, BackupOptions options, CopyProgress progress) throws IOException;
}
