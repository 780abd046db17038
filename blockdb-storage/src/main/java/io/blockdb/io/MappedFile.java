package io.blockdb.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A whole file that is memory-mapped for reading. Its methods check bounds, and copy to the heap. Native and intrinsic
 * code (CRC32C, LZ4) must work on such a copy. If that code read the map of a truncated file, it would crash the
 * process, whereas these methods throw.
 *
 * <p>Reading an unavailable page, because the file was truncated or the disk failed, throws a
 * {@link io.blockdb.base.CorruptionException} with the file's name. If the caller still gets an {@link InternalError},
 * {@link #damaged} converts it. A read out of bounds is a bug in the caller, and throws
 * {@link IndexOutOfBoundsException}.
 *
 * <p>Threading: reads are thread-safe. The owner must ensure that no read overlaps {@link #close}. A later read throws
 * {@link IllegalStateException}.
 */
public interface MappedFile extends Closeable {
    /**
     * Memory-maps a file. Where a map would prevent the file's deletion ({@link FileSystem#protectsOpenFiles}), the
     * result uses positional reads instead.
     *
     * @param policy may switch {@link #get} to positional reads at any time; null to never switch
     */
    static MappedFile open(FileSystem fileSystem, Path file, @Nullable MapPolicy policy) throws IOException {
        if (fileSystem.protectsOpenFiles()) {
            return new UnmappedFile(fileSystem, file);
        }
        return policy == null ? fileSystem.map(file) : new AdaptiveFile(fileSystem, file, policy);
    }

    /** Returns false while the file has no memory map, and is read with system calls instead. */
    default boolean isMapped() {
        return true;
    }

    /** Returns the file's length in bytes at the time when it was opened. */
    long size();

    /** Returns the byte at {@code position}. */
    byte getByte(long position) throws IOException;

    /** Returns the big-endian 32-bit integer at {@code position}. */
    int getInt(long position) throws IOException;

    /** Copies {@code length} bytes from {@code position} to {@code target} at {@code offset}. */
    void get(long position, byte[] target, int offset, int length) throws IOException;

    /**
     * Asks the operating system to read this range into the page cache, without waiting. Returns false if prefetching
     * is unavailable.
     */
    default boolean prefetch(long position, int length) {
        return false;
    }

    /**
     * Copies bytes like {@link #get}, but omits the check for an unreadable page. Such a fault surfaces later as an
     * {@link InternalError}, or at the latest as a failure of this thread's next {@code get} or {@code getInt}. Do not
     * use the bytes before such a call has succeeded.
     */
    default void copy(long position, byte[] target, int offset, int length) throws IOException {
        get(position, target, offset, length);
    }

    /**
     * Copies one range from each of {@code count} files to the start of its target. The copies run back to back, so
     * that their CPU cache misses overlap. Null elements of {@code files} are skipped.
     *
     * @return false if a page is unreadable. The targets' content is then undefined, and {@link #get} reports the cause
     */
    static boolean getAll(@Nullable MappedFile[] files, long[] positions, byte[][] targets, int[] lengths, int count) {
        try {
            try {
                for (int i = 0; i < count; i++) {
                    MappedFile file = files[i];
                    if (file != null) {
                        file.copy(positions[i], targets[i], 0, lengths[i]);
                    }
                }
            } finally {
                FileMapper.throwPendingFault();
            }
            return true;
        } catch (IOException | InternalError e) {
            return false;
        }
    }

    /**
     * Converts an {@link InternalError} from reading this file's mapped memory into the {@link IOException} to throw.
     */
    IOException damaged(InternalError error);

    /** Closes the file and releases its map. Idempotent. */
    @Override
    void close();
}
