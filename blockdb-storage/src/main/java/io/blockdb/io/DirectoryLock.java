package io.blockdb.io;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The exclusive right to write to a data directory, which enforces a single writer.
 *
 * <p>A POSIX lock is not enough, because an application that embeds BlockDB drops that lock by merely reading the
 * locked file. So there are three guards:
 * <ol>
 *   <li>The writer locks the file {@code LOCK}. It may write only while it has a short <em>lease</em>, and it
 *       reacquires the lock whenever it renews the lease.
 *   <li>The writer keeps its {@link OwnerFile} open. A process that can observe this does not attempt the lock.
 *   <li>A process that gets past both guards replaces the owner file, and waits until the first writer's lease has
 *       expired. The first writer cannot renew the lease without its own owner file, and without a lease it is
 *       {@link #fence fenced} from all changes.
 * </ol>
 *
 * <p>docs/internals/decisions/file-access.md has the alternatives and the limits.
 *
 * <p>Threading: thread-safe.
 */
public final class DirectoryLock implements Closeable {
    /** The name of the locked file. */
    public static final String FILE_NAME = "LOCK";

    /**
     * The duration of a lease, during which writes do not check the lock. That check takes four system calls, and so
     * costs more than an unsynced write.
     */
    private static final long LEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * How long a new writer waits after a takeover. It covers the previous writer's lease, and the last write that
     * began within it.
     */
    private static final long TAKEOVER_NANOS = 4 * LEASE_NANOS;

    private final FileSystem files;
    private final Path directory;
    private final OwnerFile owner;

    @GuardedBy("this")
    private FileSystem.Lock lock;

    /**
     * The {@link FileSystem#fileKey} of the locked file, which reveals whether {@code LOCK} has since been deleted or
     * replaced.
     */
    @GuardedBy("this")
    private @Nullable Object lockedFileKey;

    /** The {@link System#nanoTime} at which the current lease expires. It stays in the past once the lock is lost. */
    private volatile long leaseEnd = System.nanoTime();

    @GuardedBy("this")
    private @Nullable String lossReason;

    @GuardedBy("this")
    private boolean closed;

    private DirectoryLock(
            FileSystem files, Path directory, FileSystem.Lock lock, @Nullable Object lockedFileKey, OwnerFile owner) {
        this.files = files;
        this.directory = directory;
        this.lock = lock;
        this.lockedFileKey = lockedFileKey;
        this.owner = owner;
    }

    /**
     * Locks an existing directory for writing. Returns null if the directory is in use, by another process or by this
     * one.
     */
    public static @Nullable DirectoryLock exclusive(FileSystem files, Path directory) throws IOException {
        Path file = directory.resolve(FILE_NAME);
        // Check the owner file before trying the lock. A running writer may have lost its POSIX lock by accident, and
        // taking that lock would make the writer stop.
        if (OwnerFile.isInUse(files, file)) {
            return null;
        }
        boolean lockWasDeleted = !files.exists(file) && !files.list(directory).isEmpty();
        FileSystem.Lock lock = files.lock(file, false);
        if (lock == null) {
            return null;
        }
        try {
            Object lockedFileKey = files.fileKey(file);
            boolean hadOwner = OwnerFile.delete(files, directory);
            OwnerFile owner = OwnerFile.create(files, directory);
            if (owner.isIdentifiable() && (hadOwner || lockWasDeleted)) {
                awaitEarlierWriter();
            }
            return new DirectoryLock(files, directory, lock, lockedFileKey, owner);
        } catch (IOException | RuntimeException | Error e) {
            try (lock) {
                throw e;
            }
        }
    }

    /**
     * Takes a shared lock that keeps writers out of a directory, without modifying any file. Returns null if the
     * directory has a writer.
     *
     * @throws IOException if locking is impossible
     */
    public static FileSystem.@Nullable Lock shared(FileSystem files, Path directory) throws IOException {
        Path file = directory.resolve(FILE_NAME);
        return OwnerFile.isInUse(files, file) ? null : files.lock(file, true);
    }

    /** Waits uninterruptibly until a previous writer's lease has expired. Preserves the interrupt flag. */
    private static void awaitEarlierWriter() {
        boolean interrupted = false;
        long end = System.nanoTime() + TAKEOVER_NANOS;
        for (long left = TAKEOVER_NANOS; left > 0; left = end - System.nanoTime()) {
            interrupted |= Thread.interrupted();
            LockSupport.parkNanos(left);
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Returns a view of {@code files} that rejects every change once this lock is lost. Returns {@code files} itself on
     * systems that cannot identify the owner file (Windows).
     */
    public FileSystem fence(FileSystem files) {
        return owner.isIdentifiable() ? new FencedFileSystem(files, this::check) : files;
    }

    /**
     * Checks that this process still holds the lease, and renews it if necessary. A normal return means that no
     * successor has begun to read the directory, so any successor sees everything written before this call.
     *
     * @throws LockLostException if another writer may have taken over. All later calls then throw too
     */
    public void check() throws IOException {
        if (System.nanoTime() - leaseEnd >= 0) {
            renew();
        }
    }

    private synchronized void renew() throws IOException {
        // Read the lease's start time before checking the owner file. If this thread is paused after that check, the
        // pause must count against the lease.
        long now = System.nanoTime();
        if (lossReason == null && !closed && now - leaseEnd >= 0) {
            // Renew the lock first. While the lock is held, no other writer replaces the owner file.
            if (renewLock() && owner.isInPlace()) {
                leaseEnd = now + LEASE_NANOS;
            } else {
                lossReason = describeLoss();
                lock.close();
            }
        }
        if (lossReason != null) {
            throw new LockLostException(lossReason);
        }
    }

    /**
     * Reacquires the file lock, and returns whether that succeeded. If someone has deleted the lock file as stale,
     * creates and locks a new one.
     */
    @GuardedBy("this")
    private boolean renewLock() throws IOException {
        Path file = directory.resolve(FILE_NAME);
        if (Objects.equals(lockedFileKey, files.fileKey(file))) {
            return lock.renew();
        }
        FileSystem.Lock fresh = owner.isInPlace() ? files.lock(file, false) : null;
        if (fresh == null) {
            return false;
        }
        FileSystem.Lock ofDeletedFile = lock;
        lock = fresh;
        ofDeletedFile.close();
        lockedFileKey = files.fileKey(file);
        return true;
    }

    private String describeLoss() throws IOException {
        String stopped = "this process has stopped writing to " + directory + ", because ";
        if (!files.exists(directory)) {
            return stopped + "that directory was moved or deleted. Move it back, or restart with its new path;"
                    + " a start with the old path would create an empty database";
        }
        String successor = OwnerFile.writer(files, directory);
        String cause = owner.isInPlace()
                ? "another process has locked it"
                : "another writer has opened it, or its file " + OwnerFile.NAME + " was deleted or replaced"
                        + (successor == null ? "" : " (it now names " + successor + ")");
        return stopped + cause + ". Check that this is still the right directory and has no other writer. Then open"
                + " the database again, or restart the server";
    }

    /** Unlocks the directory, and deletes the owner file unless a later writer has replaced it. Idempotent. */
    @Override
    public synchronized void close() throws IOException {
        if (!closed) {
            closed = true;
            FileSystem.Lock held = lock;
            try (held) {
                owner.close();
            }
        }
    }
}
