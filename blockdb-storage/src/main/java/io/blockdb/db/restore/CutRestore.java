package io.blockdb.db.restore;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.Options;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.backup.CopyTail;
import io.blockdb.db.backup.ShardCopy;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates a server's data directory from a snapshot backup of all shards. {@link BackupRestore} copies and verifies
 * each ledger up to the backup's cross-shard snapshot. The files are moved into the target once all shards are
 * verified.
 *
 * <p>Not thread-safe.
 */
public final class CutRestore {
    private final Path backup;
    private final Path target;
    private final Options options;
    private final FileSystem fileSystem;
    private final List<CheckpointVerifier> trusted;
    private final RestoredLedger.Opener opener;
    private final CopyProgress progress;

    public CutRestore(
            Path backup,
            Path target,
            Options options,
            List<CheckpointVerifier> trusted,
            RestoredLedger.Opener opener,
            CopyProgress progress) {
        this.backup = backup;
        this.target = target;
        this.options = options.withAnchorPath(null); // The ledgers cannot share one file for their newest checkpoints.
        this.fileSystem = options.environment().fileSystem();
        this.trusted = trusted;
        this.opener = opener;
        this.progress = progress;
    }

    /** Returns whether a directory is a snapshot backup of shards, whether finished or not. */
    public static boolean hasShards(FileSystem fileSystem, Path backup) throws IOException {
        return fileSystem.exists(backup)
                && fileSystem.isDirectory(backup)
                && !Collections.disjoint(fileSystem.list(backup), List.of(BackupFormat.CUT_NAME, ShardCopy.name(0)));
    }

    /**
     * Restores all shards, and returns a report for each. Shard 0 goes into the target directory, and shard N into its
     * subdirectory {@code shards/N}.
     */
    public List<RestoreReport> run(Consumer<String> warnings) throws IOException {
        List<BackupFormat.Shard> shards = describe();
        List<BackupRestore> restores = new ArrayList<>();
        for (int shard = 0; shard < shards.size(); shard++) {
            restores.add(restoreOf(shards, shard));
        }
        Path temporary = restores.get(0).begin();
        List<RestoreReport> reports = new ArrayList<>();
        for (int shard = 0; shard < shards.size(); shard++) {
            Path to = shard == 0 ? temporary : temporary.resolve("shards/" + shard);
            try (DataDirectory from =
                    DataDirectory.open(fileSystem, backup.resolve(ShardCopy.name(shard)), true, false)) {
                reports.add(restores.get(shard)
                        .copy(
                                from,
                                to,
                                shards.get(shard).ledger(),
                                shards.get(shard).checkpoint(),
                                false)
                        .report()
                        .ledgers()
                        .get(0));
                warnOfLaterBlocks(from, shards.get(shard).ledger().head().blocks(), warnings);
            } catch (NoDatabaseException e) {
                throw new BackupRefusedException(backup + " has lost the ledger of " + ShardCopy.name(shard), e);
            }
            requireShardNumber(restores.get(shard).layout(), shards, shard);
            if (shard > 0) {
                fileSystem.delete(to.resolve(BackupFormat.PART_NAME));
                fileSystem.syncDirectory(to);
            }
        }
        restores.get(0).finish();
        return reports;
    }

    /**
     * Warns if a shard's copy has blocks after the cross-shard snapshot. They are never restored, because they may
     * contain only a part of a transaction.
     */
    private void warnOfLaterBlocks(DataDirectory shard, long restored, Consumer<String> warnings) throws IOException {
        if (new CopyTail(shard, options).end().blocks() > restored) {
            warnings.accept("the blocks of " + shard.root() + " from height " + restored + " on are left out. They are"
                    + " from an interrupted backup, or somebody has written to that directory. 'log' on it shows them,"
                    + " so repeat the writes that you need");
        }
    }

    private List<BackupFormat.Shard> describe() throws IOException {
        if (!fileSystem.exists(backup.resolve(BackupFormat.CUT_NAME))) {
            throw new BackupRefusedException(backup + " is an unfinished backup; run 'backup' again");
        }
        try {
            return BackupFormat.readCut(fileSystem, backup);
        } catch (CorruptionException e) {
            throw new BackupRefusedException(backup + " cannot be proved: " + e.getMessage(), e);
        }
    }

    private void requireShardNumber(@Nullable ShardLayout layout, List<BackupFormat.Shard> shards, int shard)
            throws BackupRefusedException {
        LedgerId id = shards.get(shard).ledger().ledgerId();
        if (layout == null
                || layout.count() != shards.size()
                || layout.shardOf(id) != shard
                || !layout.ledger(0).equals(shards.get(0).ledger().ledgerId())) {
            throw new BackupRefusedException(backup + " cannot be proved: ledger " + id
                    + " does not say that it is shard " + shard + " of these " + shards.size());
        }
    }

    private BackupRestore restoreOf(List<BackupFormat.Shard> shards, int shard) {
        LedgerId id = shards.get(shard).ledger().ledgerId();
        CheckpointVerifier verifier = trusted.stream()
                .filter(each -> each.origin().ledgerId().equals(id))
                .findAny()
                .orElse(null);
        if (verifier == null && !trusted.isEmpty()) {
            throw new IllegalArgumentException(
                    "no key was given for shard " + shard + ", ledger " + id + "; each shard has its own keys");
        }
        long before = work(shards.subList(0, shard));
        long all = work(shards);
        return new BackupRestore(
                backup, target, options, verifier, opener, (done, total) -> progress.done(before + done, all));
    }

    /**
     * Returns the work of restoring some shards, in bytes, for progress reports. Each byte counts twice, because it is
     * copied and then verified.
     */
    private static long work(List<BackupFormat.Shard> shards) {
        return 2
                * shards.stream()
                        .flatMap(shard -> shard.ledger().files().stream())
                        .mapToLong(BackupFormat.File::size)
                        .sum();
    }
}
