package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.db.backup.Backup;
import io.blockdb.db.backup.CutBackup;
import io.blockdb.db.copies.CopyList;
import io.blockdb.db.copies.CopyListFile;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.KnownBackups;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.db.signing.SigningService;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.Checkpoint;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One replica's role in backups of a sharded cluster. The replica supplies and signs its own blocks, and can also write
 * a snapshot backup of all shards.
 *
 * <p>Threading: thread-safe.
 *
 * @hidden
 */
@Internal
public final class ShardBackups implements BackupSource, BackupShard {
    private static final int PAGE_BYTES = 2 << 20;

    private final Path root;
    private final Options options;
    private final OpenLedger openLedger;
    private final SigningService signing;

    ShardBackups(Path root, Options options, OpenLedger openLedger, SigningService signing) {
        this.root = root;
        this.options = options;
        this.openLedger = openLedger;
        this.signing = signing;
    }

    /**
     * Creates or updates a snapshot backup of all shards, at one consistent cross-shard snapshot (cut). After a
     * failure, the directory still contains the earlier backup.
     *
     * @param sources the source of each shard, in shard order
     * @throws BackupRefusedException if the directory contains anything other than a backup of these ledgers
     */
    public BackupReport write(Path directory, List<BackupSource> sources, Cuts cuts) throws IOException {
        Path target = Backup.outside(root, directory);
        FileSystem files = options.environment().fileSystem();
        if (!files.exists(target)) {
            files.createDirectories(target);
            files.limitAccess(target, root);
        }
        CutBackup backup = new CutBackup(target, options, sources);
        BackupReport report = backup.run(cuts);
        backup.addMemberFiles(root, report);
        recordCut(target);
        return report;
    }

    /**
     * Adds the backup to this directory's list of known backups. The backup is dated with the newest block timestamp of
     * any shard, not with the local clock. The other shards compare their block timestamps with that date, and their
     * clocks may be ahead of the local one.
     */
    private void recordCut(Path target) throws IOException {
        FileSystem files = options.environment().fileSystem();
        List<BackupFormat.Shard> cut = BackupFormat.readCut(files, target);
        long newest = cut.stream()
                .mapToLong(shard -> shard.ledger().head().timestamp())
                .max()
                .orElseThrow();
        KnownBackups.record(
                files,
                root,
                new KnownBackups.KnownBackup(
                        target, newest, cut.get(0).ledger().head().blocks() - 1));
    }

    /**
     * Merges another member's list of snapshot backups into this member's, and returns all known backups; see
     * {@link CopyListFile#update}. With shards, call this on shard 0.
     */
    public CopyList updateCopies(String member, CopyList news) throws IOException {
        return new CopyListFile(options.environment().fileSystem(), root).update(member, news);
    }

    @Override
    public Signed announce(String directory, long blocks) throws IOException {
        Environment environment = options.environment();
        KnownBackups.record(
                environment.fileSystem(),
                root,
                new KnownBackups.KnownBackup(
                        Path.of(directory), environment.clock().micros(), blocks - 1));
        return sign(blocks);
    }

    @Override
    public Signed sign(long blocks) throws IOException {
        try {
            return new Signed(signing.checkpointOf(blocks).note(), "");
        } catch (CannotSignException e) {
            return new Signed(olderNote(blocks), String.valueOf(e.getMessage()));
        }
    }

    private @Nullable String olderNote(long blocks) throws IOException {
        try {
            Checkpoint newest = signing.newest();
            return newest == null || newest.treeSize() > blocks ? null : newest.note();
        } catch (CannotSignException unknown) {
            return null;
        }
    }

    @Override
    public List<byte[]> syncedFrames(long from, long end) throws IOException {
        if (openLedger.ledger().syncedBlocks() < end) {
            openLedger.sync();
        }
        return frames(from, end);
    }

    @Override
    public List<byte[]> frames(long from, long end) throws IOException {
        List<byte[]> frames = new ArrayList<>();
        try (LedgerCursor cursor = openLedger.blocksFrom(from)) {
            for (long height = from, bytes = 0; height < end && bytes < PAGE_BYTES; height++) {
                LedgerBlock block = cursor.next();
                if (block == null) {
                    throw new EOFException(root + " has " + height + " blocks, expected " + end);
                }
                frames.add(block.array());
                bytes += block.frameLength();
            }
        }
        return frames;
    }
}
