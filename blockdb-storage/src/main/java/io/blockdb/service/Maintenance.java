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
 * What an administrator does with a database: in this process, or behind a server. {@link ErrorCode} classifies what
 * the methods throw.
 *
 * <p>Threading: any thread. Calls block.
 */
public interface Maintenance {
    /**
     * Erases the value of one entry, and returns when its bytes are gone from the ledger.
     *
     * @param author who erases it; a server takes only its end user and reference, and records its caller
     * @param patience how long to wait for the members of a cluster; null for the server's default
     */
    ErasedValue erase(
            TableName table, byte[] key, long sequence, String reason, String author, @Nullable Duration patience)
            throws IOException;

    /** As {@code BlockDb.eraseRevisions}, with the author and the patience of {@link #erase}. */
    ErasedRecord eraseRevisions(
            TableName table, byte[] key, RevisionScope scope, String reason, String author, @Nullable Duration patience)
            throws IOException;

    /**
     * As {@code Retention.resume}, in all ledgers.
     *
     * @param dryRun whether to change nothing
     * @param author who decides it; a server records its caller instead
     * @return a sentence for each break that the erasure has waited for
     */
    List<String> resumeErasure(boolean dryRun, String author) throws IOException;

    /**
     * Changes the key that signs.
     *
     * @param author who changes it; a server records its caller instead
     */
    KeyRotation changeKey(KeyChange change, String author) throws IOException;

    /** As {@code BlockDb.reportStolenKey}. A server records its caller as the author. */
    boolean reportStolenKey(String keyId, @Nullable Checkpoint kept) throws IOException;

    /** Copies the database to a directory of its own machine. A server takes only a name in its {@code backup_dir}. */
    BackupReport backup(Path directory, BackupOptions how, CopyProgress progress) throws IOException;
}
