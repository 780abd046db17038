package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.db.restore.BackupRestore;
import io.blockdb.db.restore.CutRestore;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates databases from backups. */
public final class Restore {
    private Restore() {}

    /**
     * Creates a database from a backup. Without its private keys the database can be read and written, but it signs
     * nothing until it gets a key.
     *
     * @param directory a directory that is empty or does not exist. It opens as a database only when it is complete. A damaged
     *     time stamp is left out, and listed in its file {@code LOST.jsonl}
     * @param options how to open the database
     * @param trusted keys that must have signed every block. Null to use the keys that the backup itself names,
     *     which detects damage but not forgery
     * @throws BackupRefusedException if the directory is not empty, or the backup cannot be proved
     * @throws io.blockdb.ledger.DiskFullException if there is too little space; the next call continues
     * @throws IOException if a file cannot be read or written; the next call continues
     */
    public static RestoreReport restore(
            Path backup, Path directory, Options options, @Nullable CheckpointVerifier trusted, CopyProgress progress)
            throws IOException {
        return new BackupRestore(backup, directory, options, trusted, Restore::layout, progress)
                .run(false)
                .report()
                .ledgers()
                .get(0);
    }

    /**
     * As {@link #restore}, but leaves out the blocks after the checkpoint. If there are any, the database is read-only.
     *
     * @hidden
     */
    @Internal
    public static RestoreResult restoreSigned(
            Path backup, Path directory, Options options, CheckpointVerifier trusted, CopyProgress progress)
            throws IOException {
        return new BackupRestore(backup, directory, options, trusted, Restore::layout, progress).run(true);
    }

    /** Whether a directory is a backup of a cluster with shards, finished or not. */
    public static boolean hasShards(Path backup, Options options) throws IOException {
        return CutRestore.hasShards(options.environment().fileSystem(), backup);
    }

    /**
     * As {@link #restore}, for a backup of all shards. The directory gets shard 0, and {@code shards/N} in it gets shard N.
     *
     * @param trusted a verifier for each ledger, or none at all
     * @return by shard
     */
    public static List<RestoreReport> restoreShards(
            Path backup, Path directory, Options options, List<CheckpointVerifier> trusted, CopyProgress progress)
            throws IOException {
        return new CutRestore(backup, directory, options, trusted, Restore::layout, progress).run();
    }

    private static @Nullable ShardLayout layout(Path directory, Options options) throws IOException {
        try (BlockDb db = BlockDb.open(directory, options)) {
            return db.shard().layout();
        }
    }
}
