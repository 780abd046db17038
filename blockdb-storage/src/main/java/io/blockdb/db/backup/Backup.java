package io.blockdb.db.backup;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupReport;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.Options;
import io.blockdb.db.copies.FormerBackups;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.FileCopies;
import io.blockdb.db.format.KnownBackups;
import io.blockdb.db.format.MemberList;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.db.signing.CheckpointSignatures;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.ledger.DivergedException;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerCopy;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.sstable.SstableFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a snapshot backup of one ledger: copies an open database into another directory. The backup has the ledger,
 * the index, the newest checkpoint, the RFC 3161 timestamps, and on request the private keys. This process or another
 * one may write to the database meanwhile. The backup ends at a block boundary.
 * <ol>
 *   <li>Pin the current SSTables ({@link PinnedIndex}), and then sign a checkpoint. The backup ends with the newest
 *       block that the checkpoint covers or, if none can be signed, with the ledger's newest block. The pinned index
 *       never goes beyond that end.
 *   <li>Copy the ledger ({@link LedgerCopy}), then the SSTables and a manifest for them, then the checkpoint.
 *   <li>Write the description file {@code BACKUP} ({@link BackupFormat}). This is the commit point. Until then the
 *       directory is still the previous backup, or an unfinished one.
 * </ol>
 *
 * <p>After a crash, the next run continues the interrupted one. The files of an earlier backup are read again, and
 * replaced only by verified files. A longer file replaces the last segment, and obsolete SSTables are deleted at the
 * end.
 *
 * <p>Not thread-safe. Other threads may erase values during the backup.
 */
public final class Backup {
    private static final Logger LOG = LoggerFactory.getLogger(Backup.class);

    /**
     * The least free space, in bytes, that must remain after copying a file that could be hard-linked instead. If the
     * database is larger than this, as many bytes must remain as the database has.
     */
    private static final long HEADROOM_MIN = 1L << 30;

    private final FileSystem fileSystem;
    private final DataDirectory source;
    private final Options options;
    private final OpenLedger openLedger;
    private final BackupOptions backupOptions;
    private final CopyProgress progress;
    private final FileCopies copies;

    private long bytesDone;
    private long bytesTotal;
    private String unsignedReason = "";
    private int filesKept;
    private int filesLinked;
    private int filesCopied;
    private long bytesCopied;
    private long erasedKept;
    private int segmentsShared;

    /** Supplies a signed checkpoint. */
    @FunctionalInterface
    public interface Checkpoints {
        /** Returns the checkpoint, or null if there is none. */
        @Nullable
        Checkpoint get() throws IOException;
    }

    /** Signs a checkpoint of a prefix of the ledger, given as a block count. */
    @FunctionalInterface
    public interface PrefixSigner {
        Checkpoint sign(long blocks) throws IOException;
    }

    public Backup(
            DataDirectory source,
            Options options,
            OpenLedger openLedger,
            BackupOptions backupOptions,
            CopyProgress progress) {
        this.fileSystem = options.environment().fileSystem();
        this.source = source;
        this.options = options;
        this.openLedger = openLedger;
        this.backupOptions = backupOptions;
        this.progress = progress;
        this.copies = new FileCopies(fileSystem);
    }

    /**
     * Creates a backup in the directory, or updates the backup that is there.
     *
     * @param current supplies a checkpoint that covers all earlier writes; if the database is read-only, the newest
     *     signed checkpoint
     * @param newest supplies the newest signed checkpoint, which is used if {@code current} cannot sign
     * @param signer signs again if a concurrent erasure has extended the backup beyond its checkpoint
     * @throws BackupRefusedException if the directory holds anything but a backup of this ledger
     */
    public BackupReport run(Path directory, Checkpoints current, Checkpoints newest, PrefixSigner signer)
            throws IOException {
        Path target = outside(source.root(), directory);
        CorruptionException corruption = openLedger.damage();
        if (corruption != null) {
            throw corruption;
        }
        checkTarget(target);
        boolean fresh = !fileSystem.exists(target);
        try (DataDirectory copy = DataDirectory.open(fileSystem, target, false, true)) {
            if (fresh) {
                fileSystem.limitAccess(target, source.root());
            }
            return run(copy, current, newest, signer);
        }
    }

    /**
     * Returns the absolute, normalised path of a backup directory, after checking that it does not overlap the
     * database.
     *
     * @throws IllegalArgumentException if either directory contains the other
     */
    public static Path outside(Path database, Path directory) {
        Path target = directory.toAbsolutePath().normalize();
        Path own = database.toAbsolutePath().normalize();
        if (target.startsWith(own) || own.startsWith(target)) {
            throw new IllegalArgumentException(directory + " and " + database + ": a backup needs its own directory");
        }
        return target;
    }

    /**
     * Returns the exception for a backup whose description file is corrupt. Such a backup is not updated, because the
     * backup may have blocks that the database has lost.
     */
    static BackupRefusedException unknownContent(Path copy, CorruptionException corruption) {
        return new BackupRefusedException(
                "the copy in " + copy + " cannot be updated, because its description is damaged: "
                        + corruption.getMessage() + "; choose another directory",
                corruption);
    }

    /** Throws if the target directory holds anything but a backup of this ledger. Modifies nothing. */
    private void checkTarget(Path target) throws IOException {
        if (!fileSystem.exists(target)) {
            return;
        }
        if (!fileSystem.isDirectory(target)) {
            throw new BackupRefusedException(target + " is not a directory");
        }
        for (String name : List.of(BackupFormat.FILE_NAME, BackupFormat.PART_NAME)) {
            if (fileSystem.exists(target.resolve(name))) {
                LedgerId found;
                try {
                    found = BackupFormat.read(fileSystem, target, name).ledgerId();
                } catch (CorruptionException e) {
                    throw unknownContent(target, e);
                }
                if (!Objects.equals(found, openLedger.ledger().ledgerId())) {
                    throw new BackupRefusedException(target + " contains a backup of ledger " + found + ", but this is "
                            + openLedger.ledger().ledgerId() + "; choose another directory");
                }
                return;
            }
        }
        for (String name : fileSystem.list(target)) {
            Path path = target.resolve(name);
            boolean empty = name.equals("LOCK")
                    || name.equals("OWNER")
                    || name.equals(FileSystem.LOST_AND_FOUND)
                    || name.equals(BackupFormat.TEMPORARY_NAME)
                    || (fileSystem.isDirectory(path) && fileSystem.list(path).isEmpty());
            if (!empty) {
                throw new BackupRefusedException(
                        target + " is not empty and not a backup: it contains " + name + "; choose another directory");
            }
        }
    }

    private BackupReport run(DataDirectory target, Checkpoints current, Checkpoints newest, PrefixSigner signer)
            throws IOException {
        BackupFormat.@Nullable Content before = fileSystem.exists(target.root().resolve(BackupFormat.FILE_NAME))
                ? BackupFormat.read(fileSystem, target.root(), BackupFormat.FILE_NAME)
                : null;
        // Read the pending recording gaps before choosing the backup's last block, because a write moves them from this
        // file into a new block.
        List<Break> pendingGaps = BreaksFile.read(fileSystem, source.root());
        try (PinnedIndex index = PinnedIndex.of(fileSystem, source.root(), openLedger, options.readOnly())) {
            Checkpoint checkpoint = checkpoint(current, newest);
            IndexVersion version = index.version();
            LedgerPoint wanted = chooseEnd(checkpoint, version);
            if (before != null && before.head().blocks() > wanted.blocks()) {
                throw new BackupRefusedException(target.root() + " contains "
                        + before.head().blocks() + " blocks, but the database only " + wanted.blocks()
                        + ". Blocks are missing from the database, or it is an older copy");
            }
            rejectIfWritten(target, before == null ? Ledger.GENESIS : before.head());
            LedgerId ledgerId = openLedger.ledger().ledgerId();
            if (before == null) {
                BackupFormat.write(
                        fileSystem, target.root(), BackupFormat.PART_NAME, content(ledgerId, wanted, false, false));
            }
            bytesTotal = openLedger.ledger().fileStats().bytesToRead() + version.totalBytes();
            List<BackupFormat.File> files = new ArrayList<>();
            LedgerPoint through =
                    copyLedger(target, ledgerId, before == null ? Ledger.GENESIS : before.head(), wanted, files);
            files.addAll(copyIndex(target, index));
            TimeStampCopier.backUp(options.environment(), source.root(), target.root(), ledgerId, through.blocks());
            MemberList.copy(fileSystem, source.root(), target.root());
            new FormerBackups(fileSystem, source.root()).passOn(target.root());
            BreaksFile.write(fileSystem, target.root(), pendingGaps);
            boolean keys = copyKeys(target) || (before != null && before.keys());
            if (!options.readOnly()
                    && unsignedReason.isEmpty()
                    && checkpoint != null
                    && checkpoint.treeSize() < through.blocks()) {
                checkpoint = signAgain(signer, through, checkpoint);
            }
            long covered = writeCheckpoint(target, checkpoint, through);
            if (options.readOnly() && covered < through.blocks() && unsignedReason.isEmpty()) {
                unsignedReason = "only the process that writes to the database can sign";
            }
            if (covered == 0 && before != null && before.checkpoint()) {
                requireOldCheckpoint(target);
            }
            long time = options.environment().clock().micros();
            finish(
                    target,
                    new BackupFormat.Content(
                            ledgerId,
                            through,
                            time,
                            covered > 0 || (before != null && before.checkpoint()),
                            keys,
                            List.copyOf(files)),
                    version);
            BackupReport report = new BackupReport(
                    ledgerId,
                    through.blocks(),
                    through.entries(),
                    covered,
                    unsignedReason,
                    filesKept,
                    filesLinked,
                    filesCopied,
                    bytesCopied,
                    erasedKept,
                    keys,
                    registerBackup(target, time, through),
                    List.of(),
                    segmentsShared);
            report.warning().ifPresent(warning -> LOG.warn("{}: {}", target.root(), warning));
            return report;
        } catch (DivergedException e) {
            throw cannotExtend(target, before, e);
        }
    }

    /** Returns the exception for a backup whose files the source's do not continue. It says whether that is a fork. */
    private BackupRefusedException cannotExtend(
            DataDirectory target, BackupFormat.@Nullable Content before, DivergedException cause) throws IOException {
        LedgerPoint end = before == null ? null : before.head();
        if (end == null || !openLedger.ledger().pointAt(end.blocks()).lastHash().equals(end.lastHash())) {
            return new BackupRefusedException(cause.getMessage() + "; choose another directory", cause);
        }
        return new BackupRefusedException(
                "the backup in " + target.root() + " cannot be updated from this database. It has the same history, but"
                        + " was copied from other files: those of another member, or those from before a restore. It"
                        + " can still be restored; choose another directory",
                cause);
    }

    /**
     * Throws if the backup was used as a database and has blocks that the source lacks, because an update would
     * overwrite those blocks. Otherwise deletes the directory that shows that the backup was opened for writing.
     */
    private void rejectIfWritten(DataDirectory target, LedgerPoint described) throws IOException {
        CopyTail tail = new CopyTail(target, options);
        LedgerPoint end = tail.writtenEnd();
        if (end.blocks() > described.blocks()
                && (end.blocks() > syncedHead().blocks()
                        || !openLedger.ledger().pointAt(end.blocks()).lastHash().equals(end.lastHash()))) {
            throw new BackupRefusedException("somebody has written to the copy " + target.root()
                    + ", so it has a block " + (end.blocks() - 1) + " that the database lacks. Nothing was changed."
                    + " Keep that copy if you need its writes, and choose another directory");
        }
        tail.forgetWriter();
    }

    /**
     * Checks the earlier backup's checkpoint against the ledger. Called when no new checkpoint is written, because a
     * restore will then depend on the old one.
     */
    private void requireOldCheckpoint(DataDirectory target) throws IOException {
        Checkpoint old = readCheckpoint(fileSystem, target.root());
        LedgerIntegrityCheck proof = new LedgerIntegrityCheck(old.treeSize());
        proof.run(openLedger.ledger(), bytes -> {});
        if (!Objects.equals(old.root(), proof.root()) || CheckpointSignatures.problem(old, proof.keys()) != null) {
            throw new BackupRefusedException(
                    target.root() + " has a damaged checkpoint, and no other is at hand; choose another directory");
        }
    }

    /**
     * Signs a checkpoint up to {@code end}, after a concurrent erasure has extended the backup. A restore with trusted
     * keys would reject the unsigned blocks. Returns {@code older} if signing fails.
     */
    private Checkpoint signAgain(PrefixSigner signer, LedgerPoint end, Checkpoint older) throws IOException {
        try {
            return signer.sign(end.blocks());
        } catch (CannotSignException e) {
            unsignedReason = String.valueOf(e.getMessage());
            return older;
        }
    }

    /**
     * Returns the checkpoint for the backup: the current one, or else the newest one signed earlier. Returns null if
     * there is neither, which does not prevent the backup.
     */
    private @Nullable Checkpoint checkpoint(Checkpoints current, Checkpoints newest) throws IOException {
        try {
            return current.get();
        } catch (CannotSignException e) {
            unsignedReason = String.valueOf(e.getMessage());
        }
        try {
            return newest.get();
        } catch (CannotSignException e) {
            LOG.debug("the backup has no checkpoint: {}", e.getMessage());
            return null;
        }
    }

    /**
     * Writes the checkpoint to the backup's files {@code CHECKPOINT} and {@code keys/ANCHOR}.
     *
     * @return the number of blocks that the checkpoint covers; 0 if nothing was written, because there is no checkpoint
     *     or it goes beyond the backup
     */
    private long writeCheckpoint(DataDirectory target, @Nullable Checkpoint checkpoint, LedgerPoint through)
            throws IOException {
        if (checkpoint == null || checkpoint.treeSize() > through.blocks()) {
            return 0;
        }
        copies.write(AnchorFormat.signed(checkpoint), target.root().resolve(BackupFormat.CHECKPOINT_NAME));
        copies.write(AnchorFormat.signed(checkpoint), target.keys().resolve(AnchorFormat.FILE_NAME));
        fileSystem.syncDirectory(target.keys());
        return checkpoint.treeSize();
    }

    private BackupFormat.Content content(LedgerId ledgerId, LedgerPoint through, boolean checkpoint, boolean keys) {
        return new BackupFormat.Content(
                ledgerId, through, options.environment().clock().micros(), checkpoint, keys, List.of());
    }

    /**
     * Chooses the backup's last block. That is the last block that the checkpoint covers, if the checkpoint was just
     * signed and the index covers no later block. Otherwise it is the ledger's newest block.
     */
    private LedgerPoint chooseEnd(@Nullable Checkpoint checkpoint, IndexVersion version) throws IOException {
        LedgerPoint reached = version.reached();
        if (!options.readOnly() && unsignedReason.isEmpty()) {
            if (checkpoint != null
                    && checkpoint.treeSize() > 0
                    && (reached == null || checkpoint.treeSize() >= reached.blocks())) {
                return openLedger.ledger().pointAt(checkpoint.treeSize());
            }
        }
        return syncedHead();
    }

    /**
     * Copies the ledger. If a later entry erases a value during the copy, the copy is extended to include that entry.
     *
     * @return the end of the newest copied block
     */
    private LedgerPoint copyLedger(
            DataDirectory target,
            LedgerId ledgerId,
            LedgerPoint from,
            LedgerPoint through,
            List<BackupFormat.File> files)
            throws IOException {
        LedgerCopy ledgerCopy = new LedgerCopy(
                fileSystem,
                source.ledger(),
                target.ledger(),
                ledgerId,
                links(),
                options.diskReserve(),
                headroom(),
                bytes -> progress.done(bytesDone += bytes, bytesTotal));
        LedgerPoint start = from;
        for (LedgerPoint point = through; ; ) {
            // Register the backup before copying, so that a concurrent erasure lists this backup among those that may
            // still contain the erased value.
            registerBackup(target, options.environment().clock().micros(), point);
            LedgerCopy.Result copy = ledgerCopy.run(start, point);
            if (copy.unexplained().isEmpty()) {
                erasedKept = copy.erasedKept();
                segmentsShared = copy.shared();
                for (LedgerCopy.File file : copy.files()) {
                    count(file.how(), fileSystem.size(target.root().resolve(file.name())));
                    files.add(new BackupFormat.File(file.name(), file.size()));
                }
                return point;
            }
            LedgerPoint head = syncedHead();
            if (head.blocks() <= point.blocks()) {
                throw new CorruptionException(
                        "ledger/",
                        0,
                        0,
                        "the values of sequences " + copy.unexplained() + " are missing, but no entry erases them");
            }
            // Copy only the new blocks. A repeated copy of the old blocks could find newly erased values each time, and
            // so never end while the writer keeps erasing.
            start = point;
            point = head;
        }
    }

    /**
     * Returns how many bytes above the disk reserve must stay free after copying a file that could be hard-linked
     * instead.
     */
    private long headroom() throws IOException {
        long size = openLedger.ledger().fileStats().bytes()
                + openLedger.index().state().tables().version().totalBytes();
        return backupOptions.keptFree() + (backupOptions.link() ? Math.max(HEADROOM_MIN, size) : 0);
    }

    /**
     * Returns the position after the ledger's newest block. If this process is the writer, the ledger is synced first.
     * Otherwise the ledger is refreshed, because the writing process may have appended blocks.
     */
    private LedgerPoint syncedHead() throws IOException {
        Ledger ledger = openLedger.ledger();
        LedgerPoint head = options.readOnly() ? ledger.refresh(ledger.head()) : ledger.head();
        if (head == null) {
            throw new NoDatabaseException(
                    "the database at " + source.root() + " has no block yet, so there is nothing to back up");
        }
        ledger.sync();
        return head;
    }

    private void count(LedgerCopy.CopyMode mode, long size) {
        switch (mode) {
            case KEPT -> filesKept++;
            case LINKED -> filesLinked++;
            case COPIED -> {
                filesCopied++;
                bytesCopied += size;
            }
        }
    }

    /**
     * Copies the pinned SSTables, and writes a manifest for them. The earlier backup's obsolete SSTables are deleted
     * later, when this backup is complete.
     */
    private List<BackupFormat.File> copyIndex(DataDirectory target, PinnedIndex index) throws IOException {
        IndexVersion version = index.version();
        List<BackupFormat.File> files = new ArrayList<>();
        for (SstableInfo info : version.files()) {
            Path to = SstableFormat.path(target.root(), info.fileNumber());
            count(index.copy(info.fileNumber(), to, links()), info.fileSize());
            files.add(new BackupFormat.File("index/" + to.getFileName(), info.fileSize()));
            progress.done(bytesDone += info.fileSize(), bytesTotal);
        }
        fileSystem.syncDirectory(target.index());
        if (version.reached() != null) {
            Manifest.write(fileSystem, target.index(), version.withoutErasures());
        } else if (fileSystem.exists(target.index().resolve(Manifest.FILE_NAME))) {
            // The database has rebuilt its index since the earlier backup, whose manifest lists SSTables that are about
            // to be deleted.
            Manifest.write(fileSystem, target.index(), IndexVersion.begun());
        }
        return files;
    }

    /**
     * Copies the private keys if requested, and compares those already in the backup with the originals. Returns
     * whether the backup has any of the database's private keys.
     */
    private boolean copyKeys(DataDirectory target) throws IOException {
        boolean any = false;
        for (String name : fileSystem.list(source.keys())) {
            Path to = target.keys().resolve(name);
            if (name.endsWith(".pem") && (backupOptions.withKeys() || fileSystem.exists(to))) {
                try (ReadableFile key = fileSystem.openForReading(source.keys().resolve(name))) {
                    if (!fileSystem.exists(to)) {
                        copies.copy(key, to, true);
                    } else if (!copies.same(key, to)) {
                        throw new BackupRefusedException(
                                to
                                        + " differs from the key of the database, so one of them is damaged. Keep this copy, and choose another directory");
                    }
                }
                any = true;
            }
        }
        fileSystem.syncDirectory(target.keys());
        return any;
    }

    private void finish(DataDirectory target, BackupFormat.Content content, IndexVersion version) throws IOException {
        BackupFormat.write(fileSystem, target.root(), BackupFormat.FILE_NAME, content);
        Path part = target.root().resolve(BackupFormat.PART_NAME);
        if (fileSystem.exists(part)) {
            fileSystem.delete(part);
        }
        Set<String> named = new HashSet<>();
        for (SstableInfo info : version.files()) {
            named.add(SstableFormat.path(target.root(), info.fileNumber())
                    .getFileName()
                    .toString());
        }
        for (String name : fileSystem.list(target.index())) {
            if (name.endsWith(".sst") && !named.contains(name)) {
                fileSystem.delete(target.index().resolve(name));
            }
        }
        fileSystem.syncDirectory(target.root());
    }

    private boolean registerBackup(DataDirectory target, long time, LedgerPoint through) throws IOException {
        if (options.readOnly()) {
            return false;
        }
        KnownBackups.record(
                fileSystem, source.root(), new KnownBackups.KnownBackup(target.root(), time, through.blocks() - 1));
        return true;
    }

    /**
     * Returns whether files may be hard-linked into the backup. Never on Windows, where the next backup could not
     * replace a link to a file that the database has open.
     */
    private boolean links() {
        return backupOptions.link() && !fileSystem.protectsOpenFiles();
    }

    /** Reads the file {@code CHECKPOINT} of a snapshot backup. Checks no signature. */
    public static Checkpoint readCheckpoint(FileSystem fileSystem, Path root) throws IOException {
        Path path = root.resolve(BackupFormat.CHECKPOINT_NAME);

        if (!fileSystem.exists(path)) {
            throw new BackupRefusedException(root + " has lost its checkpoint: the file CHECKPOINT is missing");
        }
        byte[] bytes = new byte[AnchorFormat.LENGTH_MAX];
        int length;
        try (ReadableFile file = fileSystem.openForReading(path)) {
            length = file.read(0, bytes, 0, bytes.length);
        }
        try {
            return Checkpoint.parse(new String(bytes, 0, Math.max(0, length), StandardCharsets.UTF_8));
        } catch (MalformedException e) {
            throw new BackupRefusedException(path + ": " + e.getMessage(), e);
        }
    }
}
