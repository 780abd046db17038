package io.blockdb.io;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The table of the file locks that this process holds. POSIX releases all of a process's locks on a file as soon as the
 * process closes any descriptor of that file. So a locked file is never opened again: further lock requests are decided
 * from this table. Other code in the process may still open and close the file, so an exclusive lock can be renewed.
 *
 * <p>Threading: thread-safe; calls are serialised.
 */
final class FileLocks {
    /** The held locks, keyed by file key or real path, so that a second name for the same file is recognised. */
    @GuardedBy("FileLocks.class")
    private static final Map<Object, HeldLock> HELD = new HashMap<>();

    /**
     * Channels of files that code from another class loader in this process has locked. Closing such a channel would
     * release that lock, and so would its garbage collection.
     */
    @GuardedBy("FileLocks.class")
    private static final List<FileChannel> NEVER_CLOSED = new ArrayList<>();

    private FileLocks() {}

    /**
     * Tries to take a shared or exclusive lock without blocking. Returns null if this or another process holds a
     * conflicting lock. Implements {@link FileSystem#lock}.
     */
    static synchronized FileSystem.@Nullable Lock lock(Path file, boolean shared) throws IOException {
        Object key = key(file);
        HeldLock held = key == null ? null : HELD.get(key);
        if (held == null) {
            held = acquire(file, shared);
        } else if (!shared || !held.shared) {
            return null;
        }
        if (held == null) {
            return null;
        }
        held.owners++;
        return new Handle(held);
    }

    /**
     * Returns a file's key, or its real path on systems without keys, without opening the file. Returns null if the
     * file does not exist.
     */
    private static @Nullable Object key(Path file) throws IOException {
        try {
            Object key = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
            return key == null ? file.toRealPath() : key;
        } catch (NoSuchFileException absent) {
            return null;
        }
    }

    @GuardedBy("FileLocks.class")
    private static @Nullable HeldLock acquire(Path file, boolean shared) throws IOException {
        FileChannel channel = FileChannel.open(
                file,
                shared ? Set.of(StandardOpenOption.READ) : Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE));
        boolean keep = false;
        try {
            // On Windows, lock only one byte far beyond the end. Locked bytes are unreadable to others there, so
            // copying the directory would otherwise fail at this file.
            long from = Windows.IS_HOST ? Long.MAX_VALUE - 1 : 0;
            FileLock lock = channel.tryLock(from, Long.MAX_VALUE - from, shared);
            Object key = lock == null ? null : key(file);
            if (lock == null || key == null) {
                return null;
            }
            HeldLock held = new HeldLock(file, key, channel, shared);
            if (!shared && !Windows.IS_HOST && !held.split(lock)) {
                return null;
            }
            keep = true;
            HELD.put(key, held);
            return held;
        } catch (OverlappingFileLockException e) {
            keep = true;
            NEVER_CLOSED.add(channel);
            return null;
        } catch (IOException e) {
            throw DiskFileSystem.located(file, e);
        } finally {
            if (!keep) {
                channel.close();
            }
        }
    }

    private static synchronized void release(HeldLock held) throws IOException {
        held.owners--;
        if (held.owners == 0) {
            HELD.remove(held.key);
            try {
                held.channel.close();
            } catch (IOException e) {
                throw DiskFileSystem.located(held.file, e);
            }
        }
    }

    /**
     * One operating system lock, with a count of its owners in this process. The monitor of {@link FileLocks} guards
     * that count.
     */
    private static final class HeldLock {
        private final Path file;
        private final Object key;
        private final FileChannel channel;
        private final boolean shared;
        private int owners;

        /**
         * The separate locks on the file's first two bytes, oldest first. Empty if this lock is not renewable. Java
         * rejects a request for a range that it regards as locked, so a renewal must release a byte before locking it
         * again. The other byte stays locked meanwhile.
         */
        private final Queue<FileLock> bytes = new ArrayDeque<>();

        HeldLock(Path file, Object key, FileChannel channel, boolean shared) {
            this.file = file;
            this.key = key;
            this.channel = channel;
            this.shared = shared;
        }

        /**
         * Replaces the lock on the whole file by locks on its first two bytes, which can be renewed alternately.
         * Another process cannot take a byte during its renewal, because every process first requests the whole file,
         * and the other byte is still locked. Returns false if another process locked the file during this call.
         */
        boolean split(FileLock whole) throws IOException {
            whole.release();
            return lockByte(0) && lockByte(1);
        }

        /**
         * Releases and reacquires the older of the two byte locks. Returns false if another process has taken that
         * byte.
         */
        boolean renew() throws IOException {
            FileLock older = bytes.peek();
            if (older == null) {
                return true;
            }
            try {
                older.release();
                return lockByte(older.position()) && bytes.remove(older);
            } catch (IOException e) {
                throw DiskFileSystem.located(file, e);
            }
        }

        private boolean lockByte(long position) throws IOException {
            FileLock lock = channel.tryLock(position, 1, false);
            return lock != null && bytes.add(lock);
        }
    }

    /** One owner's reference to a {@link HeldLock}. Closing the last handle releases the operating system's lock. */
    private static final class Handle implements FileSystem.Lock {
        private final HeldLock held;
        private boolean closed;

        Handle(HeldLock held) {
            this.held = held;
        }

        @Override
        public synchronized boolean renew() throws IOException {
            return !closed && held.renew();
        }

        @Override
        public synchronized void close() throws IOException {
            if (!closed) {
                closed = true;
                release(held);
            }
        }
    }
}
