package io.blockdb.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A whole file mapped for reading. The methods are plain loads with bounds checks, and copies to the heap. Native and
 * intrinsic code (CRC32C, LZ4) must work on a copy: if the file was truncated, such code would crash the process, while
 * these methods throw.
 *
 * <p>Reading a missing page (because the file was truncated or the disk failed) throws a
 * {@link io.blockdb.base.CorruptionException} with the file's name. If the caller gets an {@link InternalError}
 * nevertheless, {@link #damaged} converts it. A read out of bounds is a bug of the caller and throws
 * {@link IndexOutOfBoundsException}.
 *
 * <p>Threading: reads from any thread. The owner must ensure that no read runs during {@link #close}. A later read
 * throws {@link IllegalStateException}.
 */
public interface MappedFile extends Closeable {
    /**
     * Maps a file, or reads it with system calls if the file system {@link FileSystem#protectsOpenFiles}.
     *
     * @param policy may let {@link #get} use system calls at any time; null if it never does
     */
    static MappedFile open(FileSystem fileSystem, Path file, @Nullable MapPolicy policy) throws IOException {
        if (fileSystem.protectsOpenFiles()) {
            return new UnmappedFile(fileSystem, file);
        }
        return policy == null ? fileSystem.map(file) : new AdaptiveFile(fileSystem, file, policy);
    }

    /** False while the file has no memory map, and is read with system calls instead. */
    default boolean isMapped() {
        return true;
    }

    /** Length in bytes. */
    long size();

    /** The byte at {@code position}. */
    byte getByte(long position) throws IOException;

    /** The four bytes at {@code position}, big-endian. */
    int getInt(long position) throws IOException;

    /** Copies {@code length} bytes from {@code position} to {@code target} at {@code offset}. */
    void get(long position, byte[] target, int offset, int length) throws IOException;

    /** Asks the system to read these bytes into its cache, and does not wait. Returns false if it cannot ask. */
    default boolean prefetch(long position, int length) {
        return false;
    }

    /**
     * Like {@link #get}, but a missing page may show later: as an {@link InternalError}, or at the latest as a failure
     * of this thread's next {@code get} or {@code getInt}. Do not use the bytes before that.
     */
    default void copy(long position, byte[] target, int offset, int length) throws IOException {
        get(position, target, offset, length);
    }

    /**
     * Copies pieces of several files, each to the start of its target. Nothing comes between the copies, so the
     * processor waits for the memory of several at the same time. Pieces without a file are left out.
     *
     * @return false if a page is missing; the targets then contain anything, and {@link #get} says what is wrong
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

    /** The exception to throw for an {@link InternalError} that occurred while reading this file. */
    IOException damaged(InternalError error);

    /** Unmaps the file. Closing twice is legal. */
    @Override
    void close();
}
