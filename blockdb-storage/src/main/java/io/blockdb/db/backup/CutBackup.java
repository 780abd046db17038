package io.blockdb.db.backup;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupReport;
import io.blockdb.db.BackupSource;
import io.blockdb.db.Options;
import io.blockdb.db.copies.FormerBackups;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.MemberList;
import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Writes a snapshot backup of all shards at one consistent cross-shard snapshot (a "cut").
 * <ol>
 *   <li>Take a cut, and check that each shard extends the blocks that the directory already has.
 *   <li>Extend the copy of each shard to the cut ({@link ShardCopy}).
 *   <li>If a value was erased after the cut, the copy lacks both the value and its erasure entry. In that case, repeat
 *       step 2 with a new cut.
 *   <li>Replace the description file {@code CUT} ({@link BackupFormat}). This is the commit point for all shards.
 * </ol>
 *
 * <p>A crash leaves the previous backup valid: the copies only grow, and a restore ignores the blocks after the cut in
 * {@code CUT}. The next run reuses those blocks.
 *
 * <p>Not thread-safe.
 */
public final class CutBackup {
    private static final String LOCK = "LOCK";
    private static final int CUTS_MAX = 100;

    /**
     * How many cross-shard snapshots are tried before an unsigned one is accepted. A replica that has just moved may
     * have a signing key that is newer than the snapshot, and can then sign only a later snapshot.
     */
    private static final int UNSIGNED_CUTS_MAX = 3;

    private final Path target;
    private final Options options;
    private final FileSystem fileSystem;
    private final List<BackupSource> sources;

    /**
     * Prepares a backup.
     *
     * @param target the backup directory, as an absolute path
     * @param sources one source for each shard
     */
    public CutBackup(Path target, Options options, List<BackupSource> sources) {
        this.target = target;
        this.options = options;
        this.fileSystem = options.environment().fileSystem();
        this.sources = sources;
    }

    /** Creates a backup of all shards in the target directory, or updates the backup that is there. */
    public BackupReport run(BackupSource.Cuts cuts) throws IOException {
        checkTarget();
        fileSystem.createDirectories(target);
        try (FileSystem.Lock lock = fileSystem.lock(target.resolve(LOCK), false)) {
            if (lock == null) {
                throw new BackupRefusedException("another backup is writing to " + target);
            }
            List<Long> cut = cuts.take();
            List<ShardCopy> copies = open(cut);
            for (int taken = 1; !extend(copies, cut, taken < UNSIGNED_CUTS_MAX); taken++) {
                if (taken == CUTS_MAX) {
                    throw new IOException(
                            "the backup in " + target + " is not finished: values were erased right after each of "
                                    + CUTS_MAX + " cuts. Run it again; it keeps what it has copied");
                }
                cut = cuts.take();
            }
            return finish(copies);
        }
    }

    /**
     * Adds a data directory's other files to the backup that {@link #run} has written: the member list, the records of
     * continuous backups, the pending recording gaps and the timestamps.
     */
    public void addMemberFiles(Path dataDirectory, BackupReport written) throws IOException {
        MemberList.copy(fileSystem, dataDirectory, target.resolve(ShardCopy.name(0)));
        new FormerBackups(fileSystem, dataDirectory).passOn(target.resolve(ShardCopy.name(0)));
        for (int shard = 0; shard < sources.size(); shard++) {
            Path replica = shard == 0 ? dataDirectory : dataDirectory.resolve("shards/" + shard);
            BreaksFile.write(fileSystem, target.resolve(ShardCopy.name(shard)), BreaksFile.read(fileSystem, replica));
            BackupReport one = written.shards().get(shard);
            TimeStampCopier.backUp(
                    options.environment(),
                    dataDirectory,
                    target.resolve(ShardCopy.name(shard)),
                    one.ledgerId(),
                    one.blocks());
        }
    }

    private void checkTarget() throws IOException {
        if (!fileSystem.exists(target)) {
            return;
        }
        if (!fileSystem.isDirectory(target)) {
            throw new BackupRefusedException(target + " is not a directory");
        }
        Set<String> ours = new HashSet<>(
                Set.of(LOCK, FileSystem.LOST_AND_FOUND, BackupFormat.CUT_NAME, BackupFormat.TEMPORARY_NAME));
        IntStream.range(0, sources.size()).mapToObj(ShardCopy::name).forEach(ours::add);
        for (String name : fileSystem.list(target)) {
            if (!ours.contains(name)) {
                throw new BackupRefusedException(target + " is not empty and not a backup of " + sources.size()
                        + " shards: it contains " + name + "; choose another directory");
            }
        }
    }

    private List<ShardCopy> open(List<Long> cut) throws IOException {
        List<BackupFormat.Shard> before =
                fileSystem.exists(target.resolve(BackupFormat.CUT_NAME)) ? describedIn(fileSystem, target) : List.of();
        List<ShardCopy> copies = new ArrayList<>();
        for (int shard = 0; shard < sources.size(); shard++) {
            ShardCopy copy = new ShardCopy(
                    target, shard, options, sources.get(shard), shard < before.size() ? before.get(shard) : null);
            copy.checkContinues(cut.get(shard) + 1);
            copies.add(copy);
        }
        return copies;
    }

    /**
     * Extends each shard's copy up to a cross-shard snapshot. Returns whether every copy is complete, which means that
     * each value missing from the copy is explained by an erasure entry in it.
     *
     * @param cut the snapshot: for each shard, the height of the last block to copy
     * @param mustSign whether a copy also needs a signed checkpoint to count as complete
     */
    private static boolean extend(List<ShardCopy> copies, List<Long> cut, boolean mustSign) throws IOException {
        for (int shard = 0; shard < copies.size(); shard++) {
            copies.get(shard).extend(cut.get(shard) + 1);
        }
        return copies.stream().allMatch(copy -> copy.isExplained() && (copy.isSigned() || !mustSign));
    }

    private BackupReport finish(List<ShardCopy> copies) throws IOException {
        List<BackupFormat.Shard> shards = new ArrayList<>();
        List<BackupReport> reports = new ArrayList<>();
        for (ShardCopy copy : copies) {
            BackupFormat.Shard shard = copy.describe();
            shards.add(shard);
            reports.add(copy.report(shard.ledger()));
        }
        BackupFormat.writeCut(fileSystem, target, shards);
        return BackupReport.ofShards(reports);
    }

    private static List<BackupFormat.Shard> describedIn(FileSystem fileSystem, Path copy) throws IOException {
        try {
            return BackupFormat.readCut(fileSystem, copy);
        } catch (CorruptionException e) {
            throw Backup.unknownContent(copy, e);
        }
    }
}
