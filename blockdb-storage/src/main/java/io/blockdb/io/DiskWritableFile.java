package io.blockdb.io;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.Objects;
import java.util.Set;

/**
 * Writes a file through a {@link RandomAccessFile}, and syncs it through an {@link AsynchronousFileChannel}. An
 * interrupt closes neither. The channel is needed for fdatasync, which {@code RandomAccessFile} does not offer. Unlike
 * fsync, fdatasync does not commit the file system's journal if the file's length has not changed.
 *
 * <p>Threading: not thread-safe, except that {@link #sync} may run concurrently with {@link #write}.
 */
final class DiskWritableFile implements WritableFile {
    /**
     * The maximum length in bytes of one write call. Above 8 KiB, the JDK allocates native memory of the same length
     * for each call.
     */
    private static final int MAX_TRANSFER = 64 << 10;

    private static final long UNKNOWN = -1;

    private final Path file;
    private final RandomAccessFile writer;
    private final AsynchronousFileChannel syncer;

    /**
     * The current file pointer of {@link #writer}, or {@link #UNKNOWN}. Tracking it avoids a seek before most writes.
     */
    private long filePointer;

    private DiskWritableFile(Path file, RandomAccessFile writer, AsynchronousFileChannel syncer) {
        this.file = file;
        this.writer = writer;
        this.syncer = syncer;
    }

    static DiskWritableFile create(Path file, FileAttribute<?>[] attributes) throws IOException {
        Set<StandardOpenOption> options = Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);
        AsynchronousFileChannel syncer = AsynchronousFileChannel.open(file, options, null, attributes);
        try {
            return new DiskWritableFile(file, new RandomAccessFile(file.toFile(), "rw"), syncer);
        } catch (IOException e) {
            try (syncer) {
                Files.delete(file);
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw DiskFileSystem.located(file, e);
        }
    }

    static DiskWritableFile open(Path file) throws IOException {
        AsynchronousFileChannel syncer = AsynchronousFileChannel.open(file, StandardOpenOption.WRITE);
        try {
            return new DiskWritableFile(file, new RandomAccessFile(file.toFile(), "rw"), syncer);
        } catch (IOException e) {
            try {
                syncer.close();
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw DiskFileSystem.located(file, e);
        }
    }

    @Override
    public void write(long position, byte[] source, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, source.length);
        if (position < 0) {
            throw new IndexOutOfBoundsException(file + ": position " + position);
        }
        try {
            if (position != filePointer) {
                writer.seek(position);
            }
            filePointer = UNKNOWN;
            for (int done = 0; done < length; done += MAX_TRANSFER) {
                writer.write(source, offset + done, Math.min(length - done, MAX_TRANSFER));
            }
            filePointer = position + length;
        } catch (IOException e) {
            throw DiskFileSystem.located(file, e);
        }
    }

    @Override
    public void truncate(long size) throws IOException {
        try {
            if (size < 0 || size > writer.length()) {
                throw new IllegalArgumentException(file + ": cannot be cut to " + size + " of " + writer.length());
            }
            filePointer = UNKNOWN;
            writer.setLength(size);
        } catch (IOException e) {
            throw DiskFileSystem.located(file, e);
        }
    }

    @Override
    public void sync() throws IOException {
        try {
            syncer.force(false);
        } catch (IOException e) {
            throw DiskFileSystem.located(file, e);
        }
    }

    @Override
    public long size() throws IOException {
        try {
            return writer.length();
        } catch (IOException e) {
            throw DiskFileSystem.located(file, e);
        }
    }

    @Override
    public void close() throws IOException {
        try (syncer;
                writer) {
            filePointer = UNKNOWN;
        } catch (IOException e) {
            throw DiskFileSystem.located(file, e);
        }
    }
}
