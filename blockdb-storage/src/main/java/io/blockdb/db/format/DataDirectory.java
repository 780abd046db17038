package io.blockdb.db.format;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.DatabaseInUseException;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.NotADatabaseException;
import io.blockdb.io.DirectoryLock;
import io.blockdb.io.FileSystem;
import io.blockdb.io.OwnerFile;
import io.blockdb.ledger.LedgerCopy;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory of a database. This class checks that a directory contains a database or may become one, locks it,
 * and resolves the paths in it.
 * <pre>
 *   LOCK, OWNER  exclude a second writer; see {@link DirectoryLock}
 *   ledger/      segments and the record of the last clean close; irreplaceable. If it is a mount point or a symbolic
 *                link, it has its own lock, because a second data directory may then lead to the same files
 *   keys/        signing keys, readable only by their owner, and the newest signed checkpoint; irreplaceable
 *   index/       manifest and SSTables; derived from the ledger
 *   tree/        the ledger's Merkle tree; derived from the ledger
 *   quarantine/  data that recovery truncated or a repair replaced
 *   anchors/     what a server's external anchors have accepted
 *   raft/PEER    marks the directory of a cluster member, to which only the cluster writes
 *   BACKUP       marks a snapshot backup
 *   BREAKS       recording gaps, such as restores, that are not in the ledger yet
 *   PAST         marks a restore to an earlier point in time, which is read-only
 *   PROBE        written by a server to test whether the disk accepts writes again, and deleted at once
 * </pre>
 *
 * <p>Threading: one thread opens and closes the directory. Any thread may use it in between.
 */
public final class DataDirectory implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);
    private static final String RAFT = "raft";
    private static final String MEMBER_MARK = RAFT + "/PEER";
    private static final String PAST = "PAST";
    /**
     * The name of the file that records where a server writes its continuous backup. The file also distinguishes the
     * server from restored copies of the server.
     */
    public static final String BACKUP_WRITER = "BACKUP_WRITER";

    /** The temporary name of {@link #BACKUP_WRITER} while it is being replaced. */
    public static final String BACKUP_WRITER_TEMPORARY = BACKUP_WRITER + ".tmp";

    /**
     * The file that explains why a server must not write to its continuous backup. After the data directory was lost,
     * it may be the only file there.
     */
    public static final String BACKUP_CONFLICT = "BACKUP_CONFLICT";

    public static final String BACKUP_CONFLICT_TEMPORARY = BACKUP_CONFLICT + ".tmp";

    /** The file that preserves the backup lag, and the wait for the backup's lease, across a restart of the server. */
    public static final String BACKUP_STATUS = "BACKUP_STATUS";

    public static final String BACKUP_STATUS_TEMPORARY = BACKUP_STATUS + ".tmp";

    /**
     * The names that a directory may contain and still count as empty. The root of a new volume has {@code lost+found}.
     */
    public static final Set<String> IN_EMPTY_DIRECTORY =
            Set.of(FileSystem.LOST_AND_FOUND, BACKUP_CONFLICT, BACKUP_CONFLICT_TEMPORARY);

    public static final String BACKUPS_FORMER = "BACKUPS_FORMER";

    public static final String BACKUPS_FORMER_TEMPORARY = BACKUPS_FORMER + ".tmp";

    /** The staging subdirectory in which a restore assembles its files. */
    public static final String RESTORING = "RESTORING";

    /** The name of the staging subdirectory {@link #RESTORING} while the restore moves the finished files out of it. */
    public static final String RESTORED = "RESTORING.proved";

    private static final String LOCK = DirectoryLock.FILE_NAME;
    private static final String OWNER = OwnerFile.NAME;
    private static final String LEDGER = "ledger";
    private static final String INDEX = "index";
    private static final String KEYS = "keys";
    private static final String TREE = "tree";
    private static final String QUARANTINE = "quarantine";

    private static final Pattern SEGMENT = Pattern.compile("[0-9]{10}\\.seg");
    private static final Set<String> KNOWN_NAMES = Set.of(
            LOCK,
            OWNER,
            LEDGER,
            INDEX,
            KEYS,
            QUARANTINE,
            TREE,
            "anchors",
            RAFT,
            "shards",
            "PROBE",
            "RECOVER_ADMIN", // An operator may request the first admin while a new member starts.
            MemberList.FILE_NAME,
            MemberList.TEMPORARY_NAME,
            BACKUP_WRITER,
            BACKUP_WRITER_TEMPORARY,
            BACKUP_STATUS,
            BACKUP_STATUS_TEMPORARY,
            BACKUPS_FORMER,
            BACKUPS_FORMER_TEMPORARY,
            BreaksFile.NAME,
            BreaksFile.TEMPORARY_NAME,
            KnownBackups.FILE_NAME,
            KnownBackups.TEMPORARY_NAME,
            KnownBackups.ALL_NAME,
            KnownBackups.ALL_NAME + ".tmp",
            BackupFormat.FILE_NAME,
            BackupFormat.PART_NAME,
            BackupFormat.TEMPORARY_NAME,
            BackupFormat.CHECKPOINT_NAME);

    private final FileSystem fileSystem;
    private final Path root;
    private final FileSystem.@Nullable Lock sharedLock;
    private final @Nullable DirectoryLock lock;
    private @Nullable DirectoryLock ledgerLock;

    private DataDirectory(
            FileSystem fileSystem, Path root, FileSystem.@Nullable Lock sharedLock, @Nullable DirectoryLock lock) {
        this.fileSystem = fileSystem;
        this.root = root;
        this.sharedLock = sharedLock;
        this.lock = lock;
    }

    /**
     * Opens a data directory: checks that it contains a database or may become one, and locks it.
     *
     * @throws NoDatabaseException if it contains no database, and {@code create} is false or {@code readOnly} is true
     * @throws NotADatabaseException if it contains unrelated files instead
     * @throws DatabaseInUseException if it is already open
     */
    public static DataDirectory open(FileSystem fileSystem, Path root, boolean readOnly, boolean create)
            throws IOException {
        boolean initialised = isInitialized(fileSystem, root);
        if (!initialised && (readOnly || !create)) {
            throw new NoDatabaseException("No database at " + root);
        }
        if (readOnly) {
            return new DataDirectory(fileSystem, root, sharedLock(fileSystem, root), null);
        }
        rejectIfRestoredToPast(fileSystem, root);
        rejectBrokenLink(fileSystem, root);
        fileSystem.createDirectories(root);
        DirectoryLock lock = DirectoryLock.exclusive(fileSystem, root);
        if (lock == null) {
            throw inUse(fileSystem, root);
        }
        DataDirectory directory = new DataDirectory(fileSystem, root, null, lock);
        try {
            directory.checkLedgerLink();
            directory.createSubdirectories(initialised);
            directory.lockLedger(initialised);
            return directory;
        } catch (IOException | RuntimeException | Error e) {
            directory.closeAfter(e);
            throw e;
        }
    }

    /**
     * Opens a data directory for reading, without a lock. Another process may therefore be writing to the database, or
     * begin to at any time.
     *
     * @throws NoDatabaseException if the directory contains no database
     * @throws NotADatabaseException if it contains unrelated files instead
     */
    public static DataDirectory openBesideWriter(FileSystem fileSystem, Path root) throws IOException {
        if (!isInitialized(fileSystem, root)) {
            throw new NoDatabaseException("No database at " + root);
        }
        return new DataDirectory(fileSystem, root, null, null);
    }

    /**
     * Creates a directory and its lock file, unless they exist. A restore calls this first, because a power failure can
     * leave any subset of the restored files. Without a lock file, {@link #open} would reject such a directory as not
     * belonging to BlockDB.
     */
    public static void claim(FileSystem fileSystem, Path root) throws IOException {
        fileSystem.createDirectories(root);
        if (!fileSystem.exists(root.resolve(LOCK))) {
            fileSystem.create(root.resolve(LOCK)).close();
        }
    }

    /**
     * Marks a directory as restored to an earlier point in time. That makes it and its shards read-only, because they
     * lack blocks that the ledger once had.
     */
    public static void markAsPast(FileSystem fileSystem, Path root) throws IOException {
        String text =
                "This database was restored to the past. Delete this file to write to it, which forks the ledger.\n";
        new FileCopies(fileSystem).write(text.getBytes(StandardCharsets.UTF_8), root.resolve(PAST));
        fileSystem.syncDirectory(root);
    }

    /** Removes the marker file of {@link #markAsPast}, and any temporary file that an interrupted call left. */
    public static void unmarkAsPast(FileSystem fileSystem, Path root) throws IOException {
        for (Path mark : List.of(root.resolve(PAST), root.resolve(PAST + ".tmp"))) {
            if (fileSystem.exists(mark)) {
                fileSystem.delete(mark);
            }
        }
    }

    private static void rejectIfRestoredToPast(FileSystem fileSystem, Path root) throws IOException {
        String refusal = refusalOfPast(fileSystem, root);
        if (!refusal.isEmpty()) {
            throw new FileSystemException(root.toString(), null, refusal);
        }
    }

    /**
     * Returns the error message for writing to a directory that was restored to an earlier point in time, including
     * what to do about it. Returns an empty string for any other directory.
     */
    public static String refusalOfPast(FileSystem fileSystem, Path root) throws IOException {
        Path parent = root.toAbsolutePath().normalize().getParent();
        Path mark = parent != null && parent.endsWith("shards") && fileSystem.exists(parent.resolveSibling(PAST))
                ? parent.resolveSibling(PAST)
                : root.resolve(PAST);
        return fileSystem.exists(mark)
                ? "the database was restored to the past, and is read-only. A write would fork the ledger: later"
                        + " receipts, checkpoints, anchors and witnesses would contradict it. To accept that, delete "
                        + mark
                : "";
    }

    private static boolean isInitialized(FileSystem fileSystem, Path root) throws IOException {
        boolean exists = fileSystem.exists(root);
        if (exists && !fileSystem.isDirectory(root)) {
            throw new NotADatabaseException(root + " is not a directory");
        }
        return exists && holdsDatabase(fileSystem, root);
    }

    /**
     * Returns whether a directory contains a database.
     *
     * @throws NotADatabaseException if it contains unrelated files or an unfinished restore instead
     */
    private static boolean holdsDatabase(FileSystem fileSystem, Path root) throws IOException {
        List<String> names = new ArrayList<>(fileSystem.list(root));
        names.removeAll(IN_EMPTY_DIRECTORY);
        if (names.contains(RESTORING) || names.contains(RESTORED)) {
            throw new NotADatabaseException(
                    root
                            + " holds a restore that is running, was interrupted or was refused. Run 'restore' again, or empty the directory");
        }
        if (names.contains(LEDGER) && fileSystem.isDirectory(root.resolve(LEDGER))) {
            for (String name : fileSystem.list(root.resolve(LEDGER))) {
                if (SEGMENT.matcher(name).matches()) {
                    return true;
                }
            }
        }
        if (hasTracesOfLedger(fileSystem, root)) {
            return true;
        }
        if (names.contains(LOCK) && fileSystem.exists(root.resolve(MEMBER_MARK))) {
            return false; // A member has discarded its ledger. The operator's own files may stay.
        }
        List<String> foreign = new ArrayList<>(names);
        foreign.removeAll(KNOWN_NAMES);
        if (foreign.isEmpty() && !names.contains(LOCK)) {
            // BlockDB creates the lock file before anything else. If it is missing, the files here are not from a
            // database, even if they have familiar names.
            for (String name : names) {
                Path path = root.resolve(name);
                if (!fileSystem.isDirectory(path)
                        || !Set.of(FileSystem.LOST_AND_FOUND).containsAll(fileSystem.list(path))) {
                    foreign.add(name);
                }
            }
            foreign.remove(OWNER);
        }
        if (!foreign.isEmpty()) {
            String shown = String.join(", ", foreign.subList(0, Math.min(3, foreign.size())));
            throw new NotADatabaseException(root + " is not a BlockDB database and not empty: it contains " + shown
                    + (foreign.size() > 3 ? " and " + (foreign.size() - 3) + " more" : "")
                    + "; choose another directory");
        }
        return false;
    }

    /**
     * Returns whether the anchor, the record of the last clean close or the manifest shows that the ledger once had
     * blocks. A ledger that lost all its segments is corrupt and needs repair, so it must not be mistaken for a new
     * directory.
     */
    private static boolean hasTracesOfLedger(FileSystem fileSystem, Path root) throws IOException {
        if (AnchorFormat.readUnverified(fileSystem, root.resolve(KEYS)) != null) {
            return true;
        }
        try {
            if (!LedgerCopy.recorded(fileSystem, root.resolve(LEDGER)).isGenesis()) {
                return true;
            }
        } catch (CorruptionException | UnsupportedFormatException e) {
            LOG.debug("the record of the last clean close cannot be read: {}", e.toString());
        }
        try {
            IndexVersion version = Manifest.read(fileSystem, root.resolve(INDEX));
            LedgerPoint indexedUpTo = version == null ? null : version.reached();
            return indexedUpTo != null && !indexedUpTo.isGenesis();
        } catch (CorruptionException | UnsupportedFormatException e) {
            LOG.debug("the manifest cannot be read: {}", e.toString());
            return false;
        }
    }

    private static FileSystem.@Nullable Lock sharedLock(FileSystem fileSystem, Path root) throws IOException {
        FileSystem.Lock lock;
        try {
            lock = DirectoryLock.shared(fileSystem, root);
        } catch (IOException lockUnavailable) {
            LOG.debug("reading {} without a lock: {}", root, lockUnavailable.toString());
            return null;
        }
        if (lock == null) {
            throw inUse(fileSystem, root);
        }
        return lock;
    }

    private static DatabaseInUseException inUse(FileSystem fileSystem, Path root) {
        String holder = OwnerFile.writer(fileSystem, root);
        return new DatabaseInUseException("the database at " + root + " is in use by "
                + (holder == null ? "another process" : holder) + "; only one process may write to it");
    }

    /**
     * Describes the process that has the database open for writing, such as "process 12 on host a". Returns null if
     * none is known.
     */
    public @Nullable String writer() {
        return OwnerFile.writer(fileSystem, root);
    }

    /**
     * Returns the file system for this directory's writer. It is fenced: it rejects every modification once there may
     * be another writer.
     */
    public FileSystem fencedFiles() {
        FileSystem fenced = lock == null ? fileSystem : lock.fence(fileSystem);
        return ledgerLock == null ? fenced : ledgerLock.fence(fenced);
    }

    /**
     * Checks that this process still holds its write locks, and throws an {@link IOException} if there may be another
     * writer. Does nothing if the directory is open read-only.
     */
    public void checkLock() throws IOException {
        if (lock != null) {
            lock.check();
        }
        if (ledgerLock != null) {
            ledgerLock.check();
        }
    }

    /**
     * Creates the missing subdirectories, and fsyncs their parent. For a new database, all ancestor directories are
     * synced too, even if they already existed: a process that crashed here may have created them without syncing.
     */
    private void createSubdirectories(boolean initialised) throws IOException {
        boolean created = !initialised;
        for (Path directory : List.of(ledger(), index(), keys())) {
            if (!fileSystem.exists(directory)) {
                fileSystem.createDirectories(directory);
                created = true;
            }
        }
        if (created) {
            fileSystem.syncDirectory(root);
        }
        Path ancestor = root.toAbsolutePath().getParent();
        try {
            for (; !initialised && ancestor != null; ancestor = ancestor.getParent()) {
                fileSystem.syncDirectory(ancestor);
            }
        } catch (AccessDeniedException e) {
            // This process may not read the ancestor, so BlockDB did not create it or any directory above it.
            LOG.debug("{} cannot be synced: {}", ancestor, e.toString());
        }
    }

    private static void rejectBrokenLink(FileSystem fileSystem, Path path) throws IOException {
        Path target = fileSystem.linkTarget(path);
        if (target != null && !fileSystem.exists(path)) {
            throw new IOException(
                    path + " is a symbolic link to " + target + ", which does not exist. Is its volume mounted?");
        }
    }

    private void checkLedgerLink() throws IOException {
        Path target = fileSystem.linkTarget(ledger());
        if (target == null) {
            return;
        }
        rejectBrokenLink(fileSystem, ledger());
        LOG.warn(
                "{} is a symbolic link to {}. A copy of the data directory keeps the link, so its writes would go to this"
                        + " ledger. Mount the volume at ledger/ instead",
                ledger(),
                target);
    }

    /**
     * Locks {@code ledger/} separately if it is a symbolic link or a mount point. This excludes a writer that reaches
     * the same ledger through another data directory.
     */
    private void lockLedger(boolean initialised) throws IOException {
        Path target = fileSystem.linkTarget(ledger());
        if (target == null && !fileSystem.isMountPoint(ledger())) {
            return;
        }
        if (initialised && fileSystem.list(ledger()).stream().noneMatch(SEGMENT.asMatchPredicate())) {
            return; // The wrong volume may be mounted. Opening will fail, and must not modify it.
        }
        // The link may point into another data directory, whose writer holds only that directory's lock.
        boolean inOtherDataDirectory =
                target != null && target.endsWith(LEDGER) && fileSystem.exists(target.resolveSibling(LOCK));
        Path file = target != null && inOtherDataDirectory ? target.resolveSibling(LOCK) : ledger().resolve(LOCK);
        ledgerLock = DirectoryLock.exclusive(fileSystem, Objects.requireNonNull(file.getParent()));
        if (ledgerLock == null) {
            throw new DatabaseInUseException("the ledger at " + ledger() + " is in use through another data directory,"
                    + " which has locked " + file + "; only one process may write to it");
        }
    }

    public Path root() {
        return root;
    }

    public Path ledger() {
        return root.resolve(LEDGER);
    }

    public Path index() {
        return root.resolve(INDEX);
    }

    public Path keys() {
        return keysIn(root);
    }

    public static Path keysIn(Path root) {
        return root.resolve(KEYS);
    }

    public static Path raftIn(Path root) {
        return root.resolve(RAFT);
    }

    /** Returns the path of the file that marks a data directory as that of a cluster member. */
    public static Path memberMarkIn(Path root) {
        return root.resolve(MEMBER_MARK);
    }

    /** Returns the path of the file that marks a directory as restored to an earlier point in time. */
    public static Path pastMarkIn(Path root) {
        return root.resolve(PAST);
    }

    /** Returns the path of the file that marks a directory as a snapshot backup. */
    public static Path backupMarkIn(Path root) {
        return root.resolve(BackupFormat.FILE_NAME);
    }

    /** Returns whether a directory is the data directory of a cluster member, or a shard's directory inside one. */
    public static boolean belongsToMember(FileSystem fileSystem, Path root) throws IOException {
        Path parent = root.toAbsolutePath().normalize().getParent();
        return (fileSystem.isDirectory(root) && fileSystem.exists(root.resolve(MEMBER_MARK)))
                || (parent != null
                        && parent.endsWith("shards")
                        && fileSystem.exists(parent.resolveSibling(MEMBER_MARK)));
    }

    public Path tree() {
        return root.resolve(TREE);
    }

    public Path quarantine() {
        return root.resolve(QUARANTINE);
    }

    /** Closes the directory after a failure. An exception from closing is added to {@code failure} as suppressed. */
    public void closeAfter(Throwable failure) {
        try {
            close();
        } catch (IOException | RuntimeException e) {
            failure.addSuppressed(e);
        }
    }

    /** Unlocks the directory. */
    @Override
    public void close() throws IOException {
        try (sharedLock;
                lock) {
            if (ledgerLock != null) {
                ledgerLock.close();
            }
        }
    }
}
