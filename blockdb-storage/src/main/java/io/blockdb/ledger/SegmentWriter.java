package io.blockdb.ledger;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import io.blockdb.segments.SegmentCreationException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends frames to the ledger's last segment, and seals the segment when it is full.
 *
 * <p>While fsyncs are frequent and small, the file is preallocated with zeros. An fsync then writes only the frame. If
 * the file had grown instead, the fsync would also have to commit the file system's journal. More zeros are added when
 * a frame extends beyond the preallocated range, so only one of many fsyncs has to write zeros. Each preallocation is
 * at most as large as the recent small fsyncs together, and there is none while fsyncs are large. Readers treat
 * trailing zeros as the end of the data, so correctness does not depend on preallocation.
 *
 * <p>Measured on ext4, for write and fsync together: a frame of 352 bytes takes 42 µs in a growing file and 28 µs in a
 * preallocated one, and a frame of 12 KiB takes 50 and 33 µs. Preallocating 1 MiB instead of 256 KiB is no faster.
 * Preallocating on another thread is slower, since an fsync waits for all dirty pages of the file.
 *
 * <p>Threading: confined to the committer (the holder of the commit lock), except that another thread may run
 * {@link #sync} concurrently with {@link #append}.
 */
final class SegmentWriter implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentWriter.class);

    /** The maximum number of zero bytes that are preallocated at once. */
    private static final int FILL_MAX = 256 << 10;

    /** The minimum number of zero bytes that is worth preallocating: one page. */
    private static final int FILL_MIN = 4 << 10;

    /**
     * An fsync that covers at most this many bytes counts as small. For larger ones, preallocation costs more than it
     * saves.
     */
    private static final int SMALL_SYNC_MAX = 32 << 10;

    private static final byte[] ZEROS = new byte[FILL_MAX];

    private final FileSystem fileSystem;
    private final Path directory;
    private final SegmentFormat.Header header;
    private final WritableFile file;
    private long end;

    /** The length of the file in bytes. The range from {@link #end} to this length is preallocated zeros. */
    private long fileLength;

    /**
     * The offset up to which the file is synced. Only one thread syncs at a time, and only that thread uses this field.
     */
    private long synced;

    /**
     * The total bytes covered by the small fsyncs since the last large one, capped at {@link #FILL_MAX}. It is the size
     * of the next preallocation. Written by the syncing thread.
     */
    private volatile int smallSyncBytes;

    private boolean preallocationFailed;

    private SegmentWriter(
            FileSystem fileSystem,
            Path directory,
            SegmentFormat.Header header,
            WritableFile file,
            long end,
            long fileLength) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.header = header;
        this.file = file;
        this.end = end;
        this.fileLength = fileLength;
        this.synced = end;
    }

    /**
     * Creates a segment that continues the chain at {@code point}. Its header and directory entry are durable on
     * return.
     *
     * @throws DiskFullException if the disk is full; no file is left, and the call can be repeated
     * @throws SegmentCreationException if creation fails for another reason; no file is left, and the call can be
     *     repeated
     * @throws IOException if creation fails and the partial file cannot be deleted, or if the file already exists
     */
    static SegmentWriter create(Environment environment, Path directory, long number, LedgerPoint point, LedgerId id)
            throws IOException {
        byte[] nonce = new byte[8];
        environment.randomness().fill(nonce);
        SegmentFormat.Header header = new SegmentFormat.Header(
                SegmentFormat.VERSION,
                number,
                ByteBuffer.wrap(nonce).getLong(),
                point.blocks(),
                point.entries(),
                point.lastHash(),
                id);
        FileSystem fileSystem = environment.fileSystem();
        Path path = directory.resolve(SegmentFormat.fileName(number));
        WritableFile file = createFile(fileSystem, path);
        SegmentWriter writer = new SegmentWriter(
                fileSystem, directory, header, file, SegmentFormat.HEADER_LENGTH, SegmentFormat.HEADER_LENGTH);
        try {
            writer.writeHeader(directory);
            return writer;
        } catch (IOException e) {
            try {
                file.close();
                fileSystem.delete(path);
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
                throw e;
            }
            throw creationFailed(fileSystem, path, e);
        } catch (RuntimeException | Error e) {
            file.close();
            throw e;
        }
    }

    private static WritableFile createFile(FileSystem fileSystem, Path path) throws IOException {
        try {
            return fileSystem.create(path);
        } catch (FileAlreadyExistsException e) {
            throw e;
        } catch (IOException e) {
            throw creationFailed(fileSystem, path, e);
        }
    }

    private static IOException creationFailed(FileSystem fileSystem, Path path, IOException cause) {
        Path directory = Objects.requireNonNull(path.getParent());
        return DiskSpaceGuard.wasFull(fileSystem, directory, SegmentFormat.HEADER_LENGTH, cause)
                ? new DiskFullException(path.toString(), SegmentFormat.HEADER_LENGTH, cause)
                : new SegmentCreationException(cause);
    }

    /**
     * Opens an existing segment for appending at offset {@code end}. The rest of the file must be zeros, or be
     * truncated by the caller.
     */
    static SegmentWriter open(FileSystem fileSystem, Path path, SegmentFormat.Header header, long end)
            throws IOException {
        WritableFile file = fileSystem.openForWriting(path);
        try {
            return new SegmentWriter(
                    fileSystem, Objects.requireNonNull(path.getParent()), header, file, end, file.size());
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /** Writes the segment header, and syncs the file and its directory. */
    void writeHeader(Path directory) throws IOException {
        byte[] bytes = SegmentFormat.encode(header);
        file.write(0, bytes, 0, bytes.length);
        file.sync();
        fileSystem.syncDirectory(directory);
    }

    SegmentFormat.Header header() {
        return header;
    }

    /** Returns the location at which the next frame will be written. */
    BlockPlace next() {
        return new BlockPlace(header.fileNumber(), end);
    }

    /** Returns the offset after the last frame, where the next one will be written. */
    long end() {
        return end;
    }

    /** Returns whether the segment contains at least one frame. */
    boolean hasFrames() {
        return end > SegmentFormat.HEADER_LENGTH;
    }

    /** Returns the number of preallocated zero bytes after the last frame. */
    long ahead() {
        return fileLength - end;
    }

    /**
     * Appends a frame with one positional write, and preallocates zeros after it if that will speed up later fsyncs. A
     * failed preallocation is only logged.
     *
     * @param lengthMax the file length that preallocation must not exceed
     * @return the number of bytes by which the file grew
     * @throws DiskFullException if the disk is full; the segment's content is unchanged
     */
    long append(ByteWriter frame, long lengthMax) throws IOException {
        long before = fileLength;
        writeAtEnd(frame.array(), frame.size());
        end += frame.size();
        if (end > fileLength) {
            fileLength = end;
            preallocate(Math.min(smallSyncBytes, lengthMax - end));
        }
        return fileLength - before;
    }

    /**
     * Writes bytes after the last frame. If the disk is full, truncates the partial write, which nobody has read yet,
     * and throws {@link DiskFullException}.
     */
    private void writeAtEnd(byte[] bytes, int length) throws IOException {
        try {
            file.write(end, bytes, 0, length);
        } catch (IOException e) {
            if (!DiskSpaceGuard.wasFull(fileSystem, directory, length, e)) {
                throw e;
            }
            file.truncate(end);
            fileLength = end;
            throw new DiskFullException(Segment.displayName(header.fileNumber()), length, e);
        }
    }

    private void preallocate(long length) {
        if (length < FILL_MIN || preallocationFailed) {
            return;
        }
        try {
            file.write(end, ZEROS, 0, (int) length);
            fileLength = end + length;
        } catch (IOException e) {
            preallocationFailed = true;
            LOG.warn(
                    "zeros could not be written ahead to {}, so it grows with each write from now on: {}",
                    Segment.displayName(header.fileNumber()),
                    e.toString());
        }
    }

    /** Rewrites existing bytes unchanged, which marks their pages as dirty so that the next fsync writes them. */
    void rewrite(long offset, byte[] bytes, int length) throws IOException {
        file.write(offset, bytes, 0, length);
    }

    /** Truncates the segment file to {@code size} bytes. */
    void cut(long size) throws IOException {
        file.truncate(size);
    }

    /**
     * Makes the appended frames durable with an fsync.
     *
     * <p>Threading: one thread at a time.
     *
     * @param through the offset after the last frame that this fsync must cover
     */
    void sync(long through) throws IOException {
        file.sync();
        long syncedBytes = through - synced;
        smallSyncBytes = syncedBytes > SMALL_SYNC_MAX ? 0 : (int) Math.min(FILL_MAX, smallSyncBytes + syncedBytes);
        synced = through;
    }

    /** Truncates the unused preallocated zeros at the end of the file. */
    void cutAhead() throws IOException {
        if (fileLength > end) {
            file.truncate(end);
            fileLength = end;
        }
    }

    /**
     * Appends the seal for a segment whose blocks end at {@code point}, truncates the preallocated zeros, and syncs the
     * file.
     *
     * @throws DiskFullException if the disk is full; the segment's content is unchanged
     */
    void seal(LedgerPoint point) throws IOException {
        byte[] bytes = SegmentFormat.encode(header.sealAt(point), header.nonce(), end);
        writeAtEnd(bytes, bytes.length);
        file.truncate(end + bytes.length);
        file.sync();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
