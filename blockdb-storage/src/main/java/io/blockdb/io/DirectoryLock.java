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
 * The right to write to a directory.
 *
 * <p>A POSIX lock is not enough, because the program around BlockDB drops it by merely reading the locked file. So
 * there are three guards:
 *
 * <ol>
 * <li>The writer locks {@code LOCK}, and renews that lock with each lease.
 * <li>It keeps its {@link OwnerFile} open. A process that can see this does not ask for the lock.
 * <li>A process that gets past both replaces the owner file, and waits until the first writer's <em>lease</em> has
 *   ended. The first writer gets no new lease without its own file, and {@link #fence changes nothing} without a lease.
 * </ol>
 *
 * <p>docs/internals/decisions/file-access.md has the alternatives and the limits.
 *
 * <p>Threading: any thread.
 */
public final class DirectoryLock implements Closeable {
    /** The name of the locked file. */
    public static final String FILE_NAME = "LOCK";

    /** A renewal takes four system calls, which is more than a write that is not synced. */
    private static final long LEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The lease of an earlier writer, and time for the write that it began last. */
    private static final long TAKEOVER_NANOS = 4 * LEASE_NANOS;

    private final FileSystem files;
    private final Path directory;
    private final OwnerFile owner;

    @GuardedBy("this")
    private FileSystem.Lock lock;

    /** The {@link FileSystem#fileKey} of the file that is locked. A later file of that name has another. */
    @GuardedBy("this")
    private @Nullable Object lockedFileKey;

    /** In the time of {@link System#nanoTime}. It is in the past once the lock is lost. */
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

    /** Locks an existing directory for writing. Returns null if it is in use, also by this process. */
    public static @Nullable DirectoryLock exclusive(FileSystem files, Path directory) throws IOException {
        Path file = directory.resolve(FILE_NAME);
        // This comes first, because a writer stops if it finds its lock taken.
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
     * Keeps writers out of a directory, and changes nothing. Returns null if it has a writer.
     *
     * @throws IOException if locking is impossible
     */
    public static FileSystem.@Nullable Lock shared(FileSystem files, Path directory) throws IOException {
        Path file = directory.resolve(FILE_NAME);
        return OwnerFile.isInUse(files, file) ? null : files.lock(file, true);
    }

    /** An interrupt must not shorten this wait. */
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

    /** A view of the files that refuses every change once this lock is lost. */
    public FileSystem fence(FileSystem files) {
        return owner.isIdentifiable() ? new FencedFileSystem(files, this::check) : files;
    }

    /**
     * Returns only if no later writer has begun to read the directory. So such a writer sees all that was written
     * before this call.
     *
     * @throws LockLostException from the first time on that there may be another writer
     */
    public void check() throws IOException {
        if (System.nanoTime() - leaseEnd >= 0) {
            renew();
        }
    }

    private synchronized void renew() throws IOException {
        // The lease counts from before the look at the file, because this thread may be paused after it.
        long now = System.nanoTime();
        if (lossReason == null && !closed && now - leaseEnd >= 0) {
            // The lock comes first: while it is held, nobody replaces the file.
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

    /** Also replaces a lock file that somebody has deleted as stale. */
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

    /** Unlocks the directory. The file of a later writer stays. Closing twice is legal. */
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
