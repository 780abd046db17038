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
 * The directory of a database. Checks what it contains, and locks it.
 *
 * <pre>
 *   LOCK, OWNER  keep a second writer out; see {@link DirectoryLock}
 *   ledger/      segments and the record of the last clean close; not replaceable. As a mount point or a symbolic
 *                link it has a lock of its own, because a second data directory may then lead to the same files
 *   keys/        signing keys, readable only by their owner, and the newest signed checkpoint; not replaceable
 *   index/       manifest and SSTables; derived from the ledger
 *   tree/        the ledger tree; derived from the ledger
 *   quarantine/  data that recovery cut off or a repair replaced
 *   anchors/     what the anchors of a server have accepted
 *   raft/PEER    marks the directory of a member of a cluster, to which only the cluster writes
 *   BACKUP       marks a snapshot backup
 *   BREAKS       restores and other breaks that wait to become entries
 *   PAST         marks a restore to the past, which takes no writes
 *   PROBE        written by a server to test whether the disk accepts writes again, and deleted at once
 * </pre>
 *
 * <p>Threading: one thread opens and closes it; any thread may use it in between.
 */
public final class DataDirectory implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);
    private static final String RAFT = "raft";
    private static final String MEMBER_MARK = RAFT + "/PEER";
    private static final String PAST = "PAST";
    /** The file in which a server remembers its continuous backup. */
    public static final String BACKUP_WRITER = "BACKUP_WRITER";

    /** Its name while it is replaced. */
    public static final String BACKUP_WRITER_TEMPORARY = BACKUP_WRITER + ".tmp";

    /** Says why a server must not write to its continuous backup. It may be all that a lost directory contains. */
    public static final String BACKUP_CONFLICT = "BACKUP_CONFLICT";

    public static final String BACKUP_CONFLICT_TEMPORARY = BACKUP_CONFLICT + ".tmp";

    /** The file in which a server keeps its backup's lag and lease observation for the next start. */
    public static final String BACKUP_STATUS = "BACKUP_STATUS";

    public static final String BACKUP_STATUS_TEMPORARY = BACKUP_STATUS + ".tmp";

    /** What a directory may contain and still count as empty. The top of a new volume has {@code lost+found}. */
    public static final Set<String> IN_EMPTY_DIRECTORY =
            Set.of(FileSystem.LOST_AND_FOUND, BACKUP_CONFLICT, BACKUP_CONFLICT_TEMPORARY);

    public static final String BACKUPS_FORMER = "BACKUPS_FORMER";

    public static final String BACKUPS_FORMER_TEMPORARY = BACKUPS_FORMER + ".tmp";

    /** The directory in which a restore works. */
    public static final String RESTORING = "RESTORING";

    /** Its name while the restore moves the files out of it. */
    public static final String RESTORED = "RESTORING.proved";

    private static final String LOCK = DirectoryLock.FILE_NAME;
    private static final String OWNER = OwnerFile.NAME;
    private static final String LEDGER = "ledger";
    private static final String INDEX = "index";
    private static final String KEYS = "keys";
    private static final String TREE = "tree";
    private static final String QUARANTINE = "quarantine";

    private static final Pattern SEGMENT = Pattern.compile("[0-9]{10}\\.seg");
    private static final Set<String> OURS = Set.of(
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
            "RECOVER_ADMIN", // An operator may ask for the first admin while a new member starts.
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
     * Opens a directory: checks that it contains a database or may become one, and locks it.
     *
     * @throws NoDatabaseException if it contains no database and {@code create} is false
     * @throws NotADatabaseException if it contains other files
     * @throws DatabaseInUseException if it is already open
     */
    public static DataDirectory open(FileSystem fileSystem, Path root, boolean readOnly, boolean create)
            throws IOException {
        boolean born = isInitialized(fileSystem, root);
        if (!born && (readOnly || !create)) {
            throw new NoDatabaseException("No database at " + root);
        }
        if (readOnly) {
            return new DataDirectory(fileSystem, root, sharedLock(fileSystem, root), null);
        }
        refuseIfPast(fileSystem, root);
        refuseBrokenLink(fileSystem, root);
        fileSystem.createDirectories(root);
        DirectoryLock lock = DirectoryLock.exclusive(fileSystem, root);
        if (lock == null) {
            throw inUse(fileSystem, root);
        }
        DataDirectory directory = new DataDirectory(fileSystem, root, null, lock);
        try {
            directory.checkLedgerLink();
            directory.createSubdirectories(born);
            directory.lockLedger(born);
            return directory;
        } catch (IOException | RuntimeException | Error e) {
            directory.closeAfter(e);
            throw e;
        }
    }

    /**
     * Opens a directory for reading beside a writer. Takes no lock, so a process may write to the database already, or
     * begin to at any time.
     *
     * @throws NoDatabaseException if it contains no database
     * @throws NotADatabaseException if it contains other files
     */
    public static DataDirectory openBesideWriter(FileSystem fileSystem, Path root) throws IOException {
        if (!isInitialized(fileSystem, root)) {
            throw new NoDatabaseException("No database at " + root);
        }
        return new DataDirectory(fileSystem, root, null, null);
    }

    /**
     * Creates a directory with its lock file, unless they exist. A power failure can leave any part of a restore's
     * files. Without the lock file, {@link #open} would refuse them as foreign.
     */
    public static void claim(FileSystem fileSystem, Path root) throws IOException {
        fileSystem.createDirectories(root);
        if (!fileSystem.exists(root.resolve(LOCK))) {
            fileSystem.create(root.resolve(LOCK)).close();
        }
    }

    /** Makes a directory and its shards read-only, because they lack blocks that the ledger once had. */
    public static void markAsPast(FileSystem fileSystem, Path root) throws IOException {
        String text =
                "This database was restored to the past. Delete this file to write to it, which forks the ledger.\n";
        new FileCopies(fileSystem).write(text.getBytes(StandardCharsets.UTF_8), root.resolve(PAST));
        fileSystem.syncDirectory(root);
    }

    /** Undoes {@link #markAsPast}, also one that was interrupted. */
    public static void unmarkAsPast(FileSystem fileSystem, Path root) throws IOException {
        for (Path mark : List.of(root.resolve(PAST), root.resolve(PAST + ".tmp"))) {
            if (fileSystem.exists(mark)) {
                fileSystem.delete(mark);
            }
        }
    }

    private static void refuseIfPast(FileSystem fileSystem, Path root) throws IOException {
        String refusal = refusalOfPast(fileSystem, root);
        if (!refusal.isEmpty()) {
            throw new FileSystemException(root.toString(), null, refusal);
        }
    }

    /** Why a restore to the past takes no writes, and what to do; empty for any other directory. */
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

    /** Whether the directory contains a database. Throws if it contains other files instead. */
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
        if (remembersLedger(fileSystem, root)) {
            return true;
        }
        if (names.contains(LOCK) && fileSystem.exists(root.resolve(MEMBER_MARK))) {
            return false; // A member has given up its history. The operator's own files may stay.
        }
        List<String> foreign = new ArrayList<>(names);
        foreign.removeAll(OURS);
        if (foreign.isEmpty() && !names.contains(LOCK)) {
            // The lock file is created before anything else. Without it, the files in the directories are not from a
            // database.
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
     * Whether other files prove that the ledger had blocks on disk. A ledger that lost all its segments is damaged and
     * needs a repair. It must not be mistaken for a new directory.
     */
    private static boolean remembersLedger(FileSystem fileSystem, Path root) throws IOException {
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
            LedgerPoint reached = version == null ? null : version.reached();
            return reached != null && !reached.isGenesis();
        } catch (CorruptionException | UnsupportedFormatException e) {
            LOG.debug("the manifest cannot be read: {}", e.toString());
            return false;
        }
    }

    private static FileSystem.@Nullable Lock sharedLock(FileSystem fileSystem, Path root) throws IOException {
        FileSystem.Lock lock;
        try {
            lock = DirectoryLock.shared(fileSystem, root);
        } catch (IOException noLockToBeHad) {
            LOG.debug("reading {} without a lock: {}", root, noLockToBeHad.toString());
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

    /** The process that has the database open for writing, such as "process 12 on host a". Null if none is known. */
    public @Nullable String writer() {
        return OwnerFile.writer(fileSystem, root);
    }

    /** The files for the writer of this directory. They refuse every change once there may be another writer. */
    public FileSystem fencedFiles() {
        FileSystem fenced = lock == null ? fileSystem : lock.fence(fileSystem);
        return ledgerLock == null ? fenced : ledgerLock.fence(fenced);
    }

    /** As {@link DirectoryLock#check}. */
    public void checkLock() throws IOException {
        if (lock != null) {
            lock.check();
        }
        if (ledgerLock != null) {
            ledgerLock.check();
        }
    }

    /**
     * Creates the subdirectories and syncs their names. For a new database, the names of all ancestors are synced as
     * well, even if they already existed: a process that crashed here may have created them without syncing.
     */
    private void createSubdirectories(boolean born) throws IOException {
        boolean created = !born;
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
            for (; !born && ancestor != null; ancestor = ancestor.getParent()) {
                fileSystem.syncDirectory(ancestor);
            }
        } catch (AccessDeniedException e) {
            // This user cannot read the directory, so he did not create it or anything above it.
            LOG.debug("{} cannot be synced: {}", ancestor, e.toString());
        }
    }

    private static void refuseBrokenLink(FileSystem fileSystem, Path path) throws IOException {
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
        refuseBrokenLink(fileSystem, ledger());
        LOG.warn(
                "{} is a symbolic link to {}. A copy of the data directory keeps the link, so its writes would go to this"
                        + " ledger. Mount the volume at ledger/ instead",
                ledger(),
                target);
    }

    /** Keeps out a writer that reaches the same ledger through another data directory. */
    private void lockLedger(boolean born) throws IOException {
        Path target = fileSystem.linkTarget(ledger());
        if (target == null && !fileSystem.isMountPoint(ledger())) {
            return;
        }
        if (born && fileSystem.list(ledger()).stream().noneMatch(SEGMENT.asMatchPredicate())) {
            return; // The wrong volume may be mounted. The open will refuse, and must leave it as it is.
        }
        // A link may lead into another data directory, whose writer holds only the lock of that directory.
        boolean ofAnother = target != null && target.endsWith(LEDGER) && fileSystem.exists(target.resolveSibling(LOCK));
        Path file = target != null && ofAnother ? target.resolveSibling(LOCK) : ledger().resolve(LOCK);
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

    /** The file that marks the directory of a member of a cluster. */
    public static Path memberMarkIn(Path root) {
        return root.resolve(MEMBER_MARK);
    }

    /** The file that marks a restore to the past. */
    public static Path pastMarkIn(Path root) {
        return root.resolve(PAST);
    }

    /** The file that marks a snapshot backup. */
    public static Path backupMarkIn(Path root) {
        return root.resolve(BackupFormat.FILE_NAME);
    }

    /** Whether a directory is the data directory of a member of a cluster, or a shard in one. */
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

    /** Closes the directory after a failure. Further failures are added to the first one. */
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
