package io.blockdb.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The file operations that BlockDB needs. After a power failure, a file contains what it contained at the last
 * {@link WritableFile#sync}, plus any part of later writes. Creating, renaming or deleting a name is durable only after
 * a sync of the directory ({@link #syncDirectory}).
 *
 * <p>Failures are {@link IOException}s, with a specific class of {@code java.nio.file} if there is one
 * ({@code NoSuchFileException}, {@code FileAlreadyExistsException}, {@code AccessDeniedException}), and always with the
 * path in the message. All operations also work in an interrupted thread, which keeps its interrupt flag. An interrupt
 * does not close a file.
 *
 * <p>Threading: all methods may be called from any thread.
 */
public interface FileSystem {
    /** The top of an ext4 volume has this directory, and only root may read it. */
    String LOST_AND_FOUND = "lost+found";

    /** Opens an existing file for positional reads. */
    ReadableFile openForReading(Path file) throws IOException;

    /**
     * Opens an existing file for positional reads that bypass the system's cache, if the file system allows that
     * ({@link UncachedFile#isDirect}). Reads see all earlier writes.
     */
    UncachedFile openUncached(Path file) throws IOException;

    /** Creates a file that must not exist yet, for positional writes. */
    WritableFile create(Path file) throws IOException;

    /** Like {@link #create}, but only the owner can read and write the file, if the file system supports that. */
    WritableFile createPrivate(Path file) throws IOException;

    /** Gives a file the owner, group and mode of the one that it will replace, if the file system has those. */
    default void copyAccess(Path from, Path to) throws IOException {}

    /** Gives a file the modification time of another one, if the file system allows that. */
    default void copyModifiedTime(Path from, Path to) throws IOException {}

    /** Takes from group and others the rights that they lack in {@code model}, if the file system has modes. */
    default void limitAccess(Path path, Path model) throws IOException {}

    /** Opens an existing file for positional writes. */
    WritableFile openForWriting(Path file) throws IOException;

    /**
     * Maps a whole file for reading. The file must not be empty, and must not grow any more. While {@link #canMap} is
     * false, the result reads by position instead.
     */
    MappedFile map(Path file) throws IOException;

    /**
     * Whether the process may have another memory map now. A caller that has the file open anyway asks before it maps.
     */
    default boolean canMap() {
        return true;
    }

    /** Whether {@link MappedFile#prefetch} can work. If not, mapping a file only for that purpose is useless. */
    default boolean canPrefetch() {
        return true;
    }

    /**
     * Whether the rules of Windows hold: a file that is open or mapped may not be deleted or replaced, and one that is
     * mapped cannot be cut. This includes what other processes have open.
     */
    default boolean protectsOpenFiles() {
        return false;
    }

    /** The most bytes of files that the operating system can keep in memory for this process. */
    default long cacheBytesMax() {
        return Long.MAX_VALUE;
    }

    /** Whether there is a file or directory with this name. */
    boolean exists(Path path) throws IOException;

    /** Whether there is a directory with this name. */
    boolean isDirectory(Path path) throws IOException;

    /**
     * Whether two paths share their free space, after following links. True if one does not exist, or the system does
     * not say.
     */
    default boolean isSameVolume(Path one, Path other) throws IOException {
        return true;
    }

    /** Whether a volume, or a directory of one, is mounted at this path. */
    default boolean isMountPoint(Path path) throws IOException {
        return false;
    }

    /** Where a symbolic link leads, which need not exist; null if the path is no such link. */
    default @Nullable Path linkTarget(Path path) throws IOException {
        return null;
    }

    /** Length of a file in bytes. */
    long size(Path file) throws IOException;

    /** Names in a directory, sorted. */
    List<String> list(Path directory) throws IOException;

    /** Creates a directory and its missing parents. Does nothing if it exists. */
    void createDirectories(Path directory) throws IOException;

    /**
     * Renames a file within its directory, and atomically replaces any file with the new name. Also renames a directory
     * if the new name is free.
     */
    void rename(Path from, Path to) throws IOException;

    /**
     * Moves a file or directory to a free name in another directory of the same disk. Sync both directories afterwards.
     */
    void move(Path from, Path to) throws IOException;

    /**
     * Gives a file a second name (a hard link). Both names refer to the same content; deleting one keeps the other.
     *
     * @param link must not exist yet; the name is durable after a sync of its directory ({@link #syncDirectory})
     * @return false if a link is not possible: the paths are on different disks, or the file system does not support or
     *     allow the link. Nothing was changed then, and the caller can copy the file instead
     * @throws java.nio.file.FileAlreadyExistsException if {@code link} exists
     * @throws java.nio.file.NoSuchFileException if {@code existing} or the directory of {@code link} does not exist
     */
    boolean link(Path existing, Path link) throws IOException;

    /** Whether a file is known to have further hard links. */
    default boolean hasOtherNames(Path file) throws IOException {
        return false;
    }

    /** Whether two paths are known to be names of one file, as after {@link #link}. */
    default boolean isSameFile(Path one, Path other) throws IOException {
        Object key = fileKey(one);
        return key != null && key.equals(fileKey(other));
    }

    /**
     * What tells a file from all others that exist or are open. Null if it is missing, or the system has no such key.
     */
    default @Nullable Object fileKey(Path file) throws IOException {
        return null;
    }

    /** Whether the process with this id is known to have a file open for writing, even one that was deleted since. */
    default boolean isOpenForWriting(Path file, long process) {
        return false;
    }

    /** Deletes a file, or an empty directory. */
    void delete(Path file) throws IOException;

    /** Makes the names in a directory durable. */
    void syncDirectory(Path directory) throws IOException;

    /** Free space for this user on the file system of {@code path}, in bytes. */
    long usableSpace(Path path) throws IOException;

    /**
     * Like {@link #usableSpace(Path)}. But if fewer than {@code wanted} bytes are free, first frees the space of
     * deleted files that this process still has mapped. This may take as long as a garbage collection.
     */
    default long usableSpace(Path path, long wanted) throws IOException {
        return usableSpace(path);
    }

    /**
     * Locks a file against other processes and against this one.
     *
     * <p>An exclusive lock creates the file if it is missing. A shared lock only opens it for reading, and changes
     * nothing.
     *
     * @return the lock, or null if somebody else holds a conflicting one
     * @throws IOException if locking is impossible: the file is missing (for a shared lock) or cannot be opened, or the
     *     file system has no locks
     */
    @Nullable
    Lock lock(Path file, boolean shared) throws IOException;

    /**
     * A lock that is held until it is closed, or until the process ends. POSIX also drops it when other code of the
     * process closes the same file, so a writer uses {@link DirectoryLock}. Closing twice is legal.
     */
    interface Lock extends AutoCloseable {
        /** Takes an exclusive lock again, in case it was dropped. Returns false if another process has it now. */
        default boolean renew() throws IOException {
            return true;
        }

        @Override
        void close() throws IOException;
    }
}
