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
 * Copies an open database, which others may write to meanwhile, into another directory: the ledger, the index, the
 * newest checkpoint, the time stamps, and on request the private keys. The writer may be another process. The copy ends
 * with a whole block; later blocks are not part of it.
 *
 * <ol>
 *   <li>Pin the current SSTables ({@link PinnedIndex}). Then sign a checkpoint; the copy ends with the newest block
 *       that it covers. If none can be signed, the copy ends with the newest block. The pinned index never goes beyond
 *       the end.
 *   <li>Copy the ledger ({@link LedgerCopy}), then the SSTables and a manifest for them, then the checkpoint.
 *   <li>Write {@code BACKUP} ({@link BackupFormat}). This completes the backup. Until then the directory is still the
 *       previous backup, or an unfinished one.
 * </ol>
 *
 * <p>Crashes: the next run continues an interrupted one. The files of an earlier backup are read again, and replaced
 * only by verified ones. A longer file replaces the last segment, and index files that are no longer needed are deleted
 * at the end.
 *
 * <p>Threading: one thread; values may be erased meanwhile.
 */
public final class Backup {
    private static final Logger LOG = LoggerFactory.getLogger(Backup.class);

    /** A copy that could be a link must leave room for the database to double, and at least this many bytes. */
    private static final long HEADROOM_MIN = 1L << 30;

    private final FileSystem fileSystem;
    private final DataDirectory source;
    private final Options options;
    private final OpenLedger open;
    private final BackupOptions how;
    private final CopyProgress progress;
    private final FileCopies copies;

    private long bytesDone;
    private long bytesTotal;
    private String notSigned = "";
    private int kept;
    private int linked;
    private int copied;
    private long bytesCopied;
    private long erasedKept;
    private int segmentsShared;

    /** Supplies a signed checkpoint. */
    @FunctionalInterface
    public interface Checkpoints {
        /** The checkpoint, or null if there is none. */
        @Nullable
        Checkpoint get() throws IOException;
    }

    /** Signs a checkpoint of the first blocks. */
    @FunctionalInterface
    public interface PrefixSigner {
        Checkpoint sign(long blocks) throws IOException;
    }

    public Backup(DataDirectory source, Options options, OpenLedger open, BackupOptions how, CopyProgress progress) {
        this.fileSystem = options.environment().fileSystem();
        this.source = source;
        this.options = options;
        this.open = open;
        this.how = how;
        this.progress = progress;
        this.copies = new FileCopies(fileSystem);
    }

    /**
     * Makes or updates the backup.
     *
     * @param current supplies a checkpoint that covers all earlier writes; if the database is read-only, the newest
     *     signed one
     * @param newest supplies the newest signed checkpoint
     * @throws BackupRefusedException if the directory holds anything but a backup of this ledger
     */
    public BackupReport run(Path directory, Checkpoints current, Checkpoints newest, PrefixSigner signer)
            throws IOException {
        Path target = outside(source.root(), directory);
        CorruptionException damage = open.damage();
        if (damage != null) {
            throw damage;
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
     * The absolute path of a backup.
     *
     * @throws IllegalArgumentException if it contains the database, or is inside it
     */
    public static Path outside(Path database, Path directory) {
        Path target = directory.toAbsolutePath().normalize();
        Path own = database.toAbsolutePath().normalize();
        if (target.startsWith(own) || own.startsWith(target)) {
            throw new IllegalArgumentException(directory + " and " + database + ": a backup needs its own directory");
        }
        return target;
    }

    /** Without its description, nobody knows whether a copy has blocks that the database has lost. */
    static BackupRefusedException unknownContent(Path copy, CorruptionException damage) {
        return new BackupRefusedException(
                "the copy in " + copy + " cannot be updated, because its description is damaged: " + damage.getMessage()
                        + "; choose another directory",
                damage);
    }

    /** Throws if the target holds anything but a backup of this ledger. Changes nothing. */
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
                if (!Objects.equals(found, open.ledger().ledgerId())) {
                    throw new BackupRefusedException(target + " contains a backup of ledger " + found + ", but this is "
                            + open.ledger().ledgerId() + "; choose another directory");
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
        // Before the end of the ledger is chosen, because a write moves the breaks into a block.
        List<Break> waiting = BreaksFile.read(fileSystem, source.root());
        try (PinnedIndex index = PinnedIndex.of(fileSystem, source.root(), open, options.readOnly())) {
            Checkpoint noted = checkpoint(current, newest);
            IndexVersion version = index.version();
            LedgerPoint wanted = through(noted, version);
            if (before != null && before.head().blocks() > wanted.blocks()) {
                throw new BackupRefusedException(target.root() + " contains "
                        + before.head().blocks() + " blocks, but the database only " + wanted.blocks()
                        + ". Blocks are missing from the database, or it is an older copy");
            }
            refuseIfWritten(target, before == null ? Ledger.GENESIS : before.head());
            LedgerId ledgerId = open.ledger().ledgerId();
            if (before == null) {
                BackupFormat.write(
                        fileSystem, target.root(), BackupFormat.PART_NAME, content(ledgerId, wanted, false, false));
            }
            bytesTotal = open.ledger().fileStats().bytesToRead() + version.totalBytes();
            List<BackupFormat.File> files = new ArrayList<>();
            LedgerPoint through =
                    copyLedger(target, ledgerId, before == null ? Ledger.GENESIS : before.head(), wanted, files);
            files.addAll(copyIndex(target, index));
            TimeStampCopier.backUp(options.environment(), source.root(), target.root(), ledgerId, through.blocks());
            MemberList.copy(fileSystem, source.root(), target.root());
            new FormerBackups(fileSystem, source.root()).passOn(target.root());
            BreaksFile.write(fileSystem, target.root(), waiting);
            boolean keys = copyKeys(target) || (before != null && before.keys());
            if (!options.readOnly() && notSigned.isEmpty() && noted != null && noted.treeSize() < through.blocks()) {
                noted = signAgain(signer, through, noted);
            }
            long covered = writeCheckpoint(target, noted, through);
            if (options.readOnly() && covered < through.blocks() && notSigned.isEmpty()) {
                notSigned = "only the process that writes to the database can sign";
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
                    notSigned,
                    kept,
                    linked,
                    copied,
                    bytesCopied,
                    erasedKept,
                    keys,
                    record(target, time, through),
                    List.of(),
                    segmentsShared);
            report.warning().ifPresent(warning -> LOG.warn("{}: {}", target.root(), warning));
            return report;
        } catch (DivergedException e) {
            throw new BackupRefusedException(e.getMessage() + "; choose another directory", e);
        }
    }

    /** An update would overwrite the blocks that only the copy has. */
    private void refuseIfWritten(DataDirectory target, LedgerPoint described) throws IOException {
        CopyTail tail = new CopyTail(target, options);
        LedgerPoint end = tail.writtenEnd();
        if (end.blocks() > described.blocks()
                && (end.blocks() > syncedHead().blocks()
                        || !open.ledger().pointAt(end.blocks()).lastHash().equals(end.lastHash()))) {
            throw new BackupRefusedException("somebody has written to the copy " + target.root()
                    + ", so it has a block " + (end.blocks() - 1) + " that the database lacks. Nothing was changed."
                    + " Keep that copy if you need its writes, and choose another directory");
        }
        tail.forgetWriter();
    }

    /** No new checkpoint replaces that of the earlier backup, so a restore depends on it. */
    private void requireOldCheckpoint(DataDirectory target) throws IOException {
        Checkpoint old = readCheckpoint(fileSystem, target.root());
        LedgerIntegrityCheck proof = new LedgerIntegrityCheck(old.treeSize());
        proof.run(open.ledger(), bytes -> {});
        if (!Objects.equals(old.root(), proof.root()) || CheckpointSignatures.problem(old, proof.keys()) != null) {
            throw new BackupRefusedException(
                    target.root() + " has a damaged checkpoint, and no other is at hand; choose another directory");
        }
    }

    /** An erasure has extended the copy, and a restore with keys would refuse its unsigned end. */
    private Checkpoint signAgain(PrefixSigner signer, LedgerPoint end, Checkpoint older) throws IOException {
        try {
            return signer.sign(end.blocks());
        } catch (CannotSignException e) {
            notSigned = String.valueOf(e.getMessage());
            return older;
        }
    }

    /** The checkpoint for the backup, or null. A backup is possible without one. */
    private @Nullable Checkpoint checkpoint(Checkpoints current, Checkpoints newest) throws IOException {
        try {
            return current.get();
        } catch (CannotSignException e) {
            notSigned = String.valueOf(e.getMessage());
        }
        try {
            return newest.get();
        } catch (CannotSignException e) {
            LOG.debug("the backup has no checkpoint: {}", e.getMessage());
            return null;
        }
    }

    /**
     * Writes the checkpoint beside the backup, and into the anchor of the copied database.
     *
     * @return number of blocks that it covers; 0 if there is no checkpoint, or if it covers more than the backup
     */
    private long writeCheckpoint(DataDirectory target, @Nullable Checkpoint noted, LedgerPoint through)
            throws IOException {
        if (noted == null || noted.treeSize() > through.blocks()) {
            return 0;
        }
        copies.write(AnchorFormat.signed(noted), target.root().resolve(BackupFormat.CHECKPOINT_NAME));
        copies.write(AnchorFormat.signed(noted), target.keys().resolve(AnchorFormat.FILE_NAME));
        fileSystem.syncDirectory(target.keys());
        return noted.treeSize();
    }

    private BackupFormat.Content content(LedgerId ledgerId, LedgerPoint through, boolean checkpoint, boolean keys) {
        return new BackupFormat.Content(
                ledgerId, through, options.environment().clock().micros(), checkpoint, keys, List.of());
    }

    /** The end of the copy: the end of the checkpoint, unless the index goes further or none was signed now. */
    private LedgerPoint through(@Nullable Checkpoint noted, IndexVersion version) throws IOException {
        LedgerPoint reached = version.reached();
        if (!options.readOnly() && notSigned.isEmpty()) {
            if (noted != null && noted.treeSize() > 0 && (reached == null || noted.treeSize() >= reached.blocks())) {
                return open.ledger().pointAt(noted.treeSize());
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
            // Record the backup first, so that anyone who erases a value meanwhile learns about it.
            record(target, options.environment().clock().micros(), point);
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
            // Copy only the new blocks. The old ones would bring more erasures, as long as the writer goes on.
            start = point;
            point = head;
        }
    }

    /** The bytes that a copy must leave free above the reserve, if a link can do in its place. */
    private long headroom() throws IOException {
        long size = open.ledger().fileStats().bytes()
                + open.index().state().tables().version().totalBytes();
        return how.keptFree() + (how.link() ? Math.max(HEADROOM_MIN, size) : 0);
    }

    /** The newest block. A writer in this process syncs it; one in another process may have added to the ledger. */
    private LedgerPoint syncedHead() throws IOException {
        Ledger ledger = open.ledger();
        LedgerPoint head = options.readOnly() ? ledger.refresh(ledger.head()) : ledger.head();
        if (head == null) {
            throw new NoDatabaseException(
                    "the database at " + source.root() + " has no block yet, so there is nothing to back up");
        }
        ledger.sync();
        return head;
    }

    private void count(LedgerCopy.CopyMode what, long size) {
        switch (what) {
            case KEPT -> kept++;
            case LINKED -> linked++;
            case COPIED -> {
                copied++;
                bytesCopied += size;
            }
        }
    }

    /**
     * Copies the SSTables of a version and writes a manifest for them. Files that they replace are deleted when the
     * backup is complete.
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
            // The database has rebuilt its index since the earlier backup, whose manifest names files that are deleted
            // now.
            Manifest.write(fileSystem, target.index(), IndexVersion.begun());
        }
        return files;
    }

    /** Copies the private keys if requested, and compares those that the copy has. */
    private boolean copyKeys(DataDirectory target) throws IOException {
        boolean any = false;
        for (String name : fileSystem.list(source.keys())) {
            Path to = target.keys().resolve(name);
            if (name.endsWith(".pem") && (how.withKeys() || fileSystem.exists(to))) {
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

    private boolean record(DataDirectory target, long time, LedgerPoint through) throws IOException {
        if (options.readOnly()) {
            return false;
        }
        KnownBackups.record(
                fileSystem, source.root(), new KnownBackups.KnownBackup(target.root(), time, through.blocks() - 1));
        return true;
    }

    /** On Windows, the next backup could not replace a link to a file that the database has open. */
    private boolean links() {
        return how.link() && !fileSystem.protectsOpenFiles();
    }

    /** Reads the checkpoint of a copy. */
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
