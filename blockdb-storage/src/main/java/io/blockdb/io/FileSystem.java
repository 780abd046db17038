package io.blockdb.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The file operations that BlockDB needs, with their durability guarantees. After a power failure, a file contains its
 * data as of the last {@link WritableFile#sync}, plus any subset of later writes. Creating, renaming or deleting a file
 * is durable only after {@link #syncDirectory}.
 *
 * <p>Failures are {@link IOException}s, with a specific class of {@code java.nio.file} if there is one
 * ({@code NoSuchFileException}, {@code FileAlreadyExistsException}, {@code AccessDeniedException}), and always with the
 * path in the message. All operations also work in an interrupted thread, which keeps its interrupt flag. An interrupt
 * does not close a file.
 *
 * <p>Threading: implementations are thread-safe.
 */
public interface FileSystem {
    /** The name of the directory that ext4 creates at the top of a volume. Only root may read it. */
    String LOST_AND_FOUND = "lost+found";

    /** Opens an existing file for positional reads. */
    ReadableFile openForReading(Path file) throws IOException;

    /**
     * Opens an existing file for positional reads that bypass the page cache, if the file system allows that
     * ({@link UncachedFile#isDirect}). Reads see all earlier writes.
     */
    UncachedFile openUncached(Path file) throws IOException;

    /** Creates a file that must not exist yet, for positional writes. */
    WritableFile create(Path file) throws IOException;

    /**
     * Creates a new file for positional writes that only its owner can read and write, if the file system supports
     * permissions.
     */
    WritableFile createPrivate(Path file) throws IOException;

    /** Copies the owner, group and mode of {@code from} to {@code to}, if the file system has those attributes. */
    default void copyAccess(Path from, Path to) throws IOException {}

    /** Copies the modification time of {@code from} to {@code to}, if the file system allows that. */
    default void copyModifiedTime(Path from, Path to) throws IOException {}

    /**
     * Removes those group and other permissions from {@code path} that {@code model} does not grant, if the file system
     * has modes.
     */
    default void limitAccess(Path path, Path model) throws IOException {}

    /** Opens an existing file for positional writes. */
    WritableFile openForWriting(Path file) throws IOException;

    /**
     * Memory-maps a whole file for reading. The file must not be empty, and the map does not cover later growth. While
     * {@link #canMap} is false, the result uses positional reads instead, and the file must then not grow.
     */
    MappedFile map(Path file) throws IOException;

    /**
     * Returns whether the process's budget allows another memory map now. A caller that already has the file open
     * should check this before it calls {@link #map}.
     */
    default boolean canMap() {
        return true;
    }

    /** Returns whether {@link MappedFile#prefetch} can work. If not, mapping a file only to prefetch is pointless. */
    default boolean canPrefetch() {
        return true;
    }

    /**
     * Returns whether Windows file semantics apply: an open or mapped file may not be deleted or replaced, and a mapped
     * file cannot be truncated. This includes files that other processes have open.
     */
    default boolean protectsOpenFiles() {
        return false;
    }

    /**
     * Returns the maximum size in bytes of the page cache that is available to this process, or {@link Long#MAX_VALUE}
     * if it is unknown.
     */
    default long cacheBytesMax() {
        return Long.MAX_VALUE;
    }

    /** Returns whether a file or directory exists at {@code path}. */
    boolean exists(Path path) throws IOException;

    /** Returns whether a directory exists at {@code path}. */
    boolean isDirectory(Path path) throws IOException;

    /**
     * Returns whether two paths are on the same volume, and so share their free space. Follows symbolic links. Also
     * returns true if a path does not exist or its volume is unknown.
     */
    default boolean isSameVolume(Path one, Path other) throws IOException {
        return true;
    }

    /** Returns whether {@code path} is the mount point of a volume or of a bind mount. */
    default boolean isMountPoint(Path path) throws IOException {
        return false;
    }

    /** Returns the target of a symbolic link, which need not exist, or null if {@code path} is not a symbolic link. */
    default @Nullable Path linkTarget(Path path) throws IOException {
        return null;
    }

    /** Returns the length of a file in bytes. */
    long size(Path file) throws IOException;

    /** Returns the names of a directory's entries in sorted order. */
    List<String> list(Path directory) throws IOException;

    /** Creates a directory and its missing parents. Does nothing if it exists. */
    void createDirectories(Path directory) throws IOException;

    /**
     * Renames a file within its directory, and atomically replaces any file with the new name. Also renames a directory
     * if the new name is free.
     */
    void rename(Path from, Path to) throws IOException;

    /**
     * Moves a file or directory to an unused name in another directory of the same volume. The caller must sync both
     * directories afterwards.
     */
    void move(Path from, Path to) throws IOException;

    /**
     * Creates a hard link to an existing file. Both names refer to the same content, and deleting one keeps the other.
     *
     * @param link the new name, which must not exist yet. It is durable only after {@link #syncDirectory}
     * @return false if a link is impossible, because the paths are on different volumes, or the file system does not
     *     support or allow it. Nothing was changed then, and the caller can copy the file instead
     * @throws java.nio.file.FileAlreadyExistsException if {@code link} exists
     * @throws java.nio.file.NoSuchFileException if {@code existing} or the directory of {@code link} does not exist
     */
    boolean link(Path existing, Path link) throws IOException;

    /** Returns whether a file is known to have more than one hard link. */
    default boolean hasOtherNames(Path file) throws IOException {
        return false;
    }

    /** Returns whether two paths are known to refer to the same file, as after {@link #link}. */
    default boolean isSameFile(Path one, Path other) throws IOException {
        Object key = fileKey(one);
        return key != null && key.equals(fileKey(other));
    }

    /**
     * Returns a key, such as the device and inode, that distinguishes a file from all others that exist or are still
     * open. Returns null if the file is missing, or the system has no such key.
     */
    default @Nullable Object fileKey(Path file) throws IOException {
        return null;
    }

    /**
     * Returns whether the process with this id is known to have a file open for writing, even if the file has since
     * been deleted.
     */
    default boolean isOpenForWriting(Path file, long process) {
        return false;
    }

    /** Deletes a file, or an empty directory. */
    void delete(Path file) throws IOException;

    /** Fsyncs a directory, which makes earlier creations, renames and deletions in it durable. */
    void syncDirectory(Path directory) throws IOException;

    /** Returns the free space in bytes that this user can use on the file system of {@code path}. */
    long usableSpace(Path path) throws IOException;

    /**
     * Returns the usable free space in bytes. If that is below {@code wanted}, first releases the space of deleted
     * files that this process still has mapped, which may take as long as a garbage collection.
     */
    default long usableSpace(Path path, long wanted) throws IOException {
        return usableSpace(path);
    }

    /**
     * Tries to lock a file without blocking. The lock also excludes conflicting requests from this process.
     *
     * <p>An exclusive lock creates the file if it is missing. A shared lock only opens it for reading, and changes
     * nothing.
     *
     * @return the lock, or null if a conflicting lock is held
     * @throws IOException if locking is impossible: the file is missing (for a shared lock) or cannot be opened, or the
     *     file system has no locks
     */
    @Nullable
    Lock lock(Path file, boolean shared) throws IOException;

    /**
     * A file lock that is held until it is closed or the process ends. POSIX also drops it when other code in the
     * process closes any descriptor of the same file, so a writer uses {@link DirectoryLock} instead. Closing is
     * idempotent.
     */
    interface Lock extends AutoCloseable {
        /**
         * Reacquires an exclusive lock, in case POSIX has dropped it. Returns false if another process now holds it.
         */
        default boolean renew() throws IOException {
            return true;
        }

        @Override
        void close() throws IOException;
    }
}
