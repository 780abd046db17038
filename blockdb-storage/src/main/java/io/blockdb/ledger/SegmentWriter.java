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
 * Writes the last segment: its frames and its seal.
 *
 * <p>While syncs are frequent and small, zeros are written ahead of the frames. If the file is already long enough, a
 * sync writes only the frame; if the file has grown, it must also commit the file system's journal. Zeros are added
 * when a frame does not fit into the existing ones, so only one of many syncs has to write them. Their number is at
 * most the number of bytes in the last small syncs, and no zeros are written while syncs are large. Readers treat zeros
 * up to the end of the file as its end, so nothing depends on them.
 *
 * <p>Measured on ext4, write and sync together: a frame of 352 bytes takes 42 µs in a file that grows and 28 µs on
 * zeros, one of 12 KiB 50 and 33 µs. With 1 MiB of zeros instead of 256 KiB it is no faster. A thread that writes the
 * zeros is slower, since a sync waits for all dirty pages of the file.
 *
 * <p>Threading: the committer only, except that {@link #sync} may run at the same time as {@link #append}.
 */
final class SegmentWriter implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentWriter.class);

    /** Maximum number of zeros that are written ahead. */
    private static final int FILL_MAX = 256 << 10;

    /** Minimum number of zeros worth a write: one page. */
    private static final int FILL_MIN = 4 << 10;

    /** For larger syncs, writing zeros ahead costs more than it saves. */
    private static final int SMALL_SYNC_MAX = 32 << 10;

    private static final byte[] ZEROS = new byte[FILL_MAX];

    private final FileSystem fileSystem;
    private final Path directory;
    private final SegmentFormat.Header header;
    private final WritableFile file;
    private long end;

    /** Length of the file. The bytes from {@link #end} to here are zeros. */
    private long filled;

    /** The file is synced up to here. Used only by the syncing thread, of which there is one at a time. */
    private long synced;

    /**
     * Number of bytes in the last small syncs, at most {@link #FILL_MAX}; 0 after a large sync. Written by the syncing
     * thread.
     */
    private volatile int smallSynced;

    private boolean fillFailed;

    private SegmentWriter(
            FileSystem fileSystem,
            Path directory,
            SegmentFormat.Header header,
            WritableFile file,
            long end,
            long filled) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.header = header;
        this.file = file;
        this.end = end;
        this.filled = filled;
        this.synced = end;
    }

    /**
     * Creates a segment that follows {@code point}; syncs its header and its name before it returns.
     *
     * @throws DiskFullException if the disk is full; no file is left, and the call can be repeated
     * @throws SegmentCreationException if it cannot be created for another reason; no file is left, and the call can be
     *     repeated
     * @throws IOException if it cannot be created and a partial file cannot be deleted, or another file has this name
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

    /** Continues a segment after its last frame. The rest of the file is zeros, or data that must be removed. */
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

    /** Writes the header and syncs it with the file's name. */
    void writeHeader(Path directory) throws IOException {
        byte[] bytes = SegmentFormat.encode(header);
        file.write(0, bytes, 0, bytes.length);
        file.sync();
        fileSystem.syncDirectory(directory);
    }

    SegmentFormat.Header header() {
        return header;
    }

    /** The location of the next frame. */
    BlockPlace next() {
        return new BlockPlace(header.fileNumber(), end);
    }

    /** Offset of the next frame in the file. */
    long end() {
        return end;
    }

    /** Whether a frame was written to the segment. */
    boolean hasFrames() {
        return end > SegmentFormat.HEADER_LENGTH;
    }

    /** Number of zeros after the last frame. */
    long ahead() {
        return filled - end;
    }

    /**
     * Writes a frame at {@link #next} with one positional write, and zeros after it if that saves time. A failure to
     * write the zeros is ignored.
     *
     * @param lengthMax maximum length of the file including zeros
     * @return by how many bytes the file grew
     * @throws DiskFullException if the disk is full; the segment is unchanged
     */
    long append(ByteWriter frame, long lengthMax) throws IOException {
        long before = filled;
        writeAtEnd(frame.array(), frame.size());
        end += frame.size();
        if (end > filled) {
            filled = end;
            fillAhead(Math.min(smallSynced, lengthMax - end));
        }
        return filled - before;
    }

    /** Writes bytes at the end. If the disk is full, removes the part that was written, which nobody has read yet. */
    private void writeAtEnd(byte[] bytes, int length) throws IOException {
        try {
            file.write(end, bytes, 0, length);
        } catch (IOException e) {
            if (!DiskSpaceGuard.wasFull(fileSystem, directory, length, e)) {
                throw e;
            }
            file.truncate(end);
            filled = end;
            throw new DiskFullException(Segment.displayName(header.fileNumber()), length, e);
        }
    }

    private void fillAhead(long length) {
        if (length < FILL_MIN || fillFailed) {
            return;
        }
        try {
            file.write(end, ZEROS, 0, (int) length);
            filled = end + length;
        } catch (IOException e) {
            fillFailed = true;
            LOG.warn(
                    "zeros could not be written ahead to {}, so it grows with each write from now on: {}",
                    Segment.displayName(header.fileNumber()),
                    e.toString());
        }
    }

    /** Writes existing bytes again, so that the next sync includes them. */
    void rewrite(long offset, byte[] bytes, int length) throws IOException {
        file.write(offset, bytes, 0, length);
    }

    /** Truncates the file. */
    void cut(long size) throws IOException {
        file.truncate(size);
    }

    /**
     * Makes the frames before an offset durable.
     *
     * <p>Threading: one thread at a time.
     *
     * @param through the end of the last of these frames
     */
    void sync(long through) throws IOException {
        file.sync();
        long carried = through - synced;
        smallSynced = carried > SMALL_SYNC_MAX ? 0 : (int) Math.min(FILL_MAX, smallSynced + carried);
        synced = through;
    }

    /** Removes the unused zeros at the end. */
    void cutAhead() throws IOException {
        if (filled > end) {
            file.truncate(end);
            filled = end;
        }
    }

    /**
     * Ends the segment with its seal, removes the zeros after it, and syncs the file.
     *
     * @throws DiskFullException if the disk is full; the segment is unchanged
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
