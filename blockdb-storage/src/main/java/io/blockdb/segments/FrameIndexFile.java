package io.blockdb.segments;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.segments.FrameIndex.Start;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The file that persists a {@link FrameIndex}. {@code index/frames/N} covers the sealed segment N.
 * {@code index/frames/LAST} covers the synced part of the segment that was the last one when the file was written. The
 * files can be deleted safely, contain no keys or values, and are replaced atomically. All numbers are big-endian.
 *
 * <pre>
 *    0  8  magic "BLOCKDBX"
 *    8  4  CRC32C of all later bytes
 *   12  4  format version, 1
 *   16  8  number of the segment
 *   24  8  nonce of the segment
 *   32  .  for each frame, in order: height, first sequence and offset, 8 bytes each
 * </pre>
 *
 * <p>Threading: thread-safe, but only one thread at a time may write.
 */
public final class FrameIndexFile {
    /** The directory of the frame index files, relative to the data directory. */
    public static final String DIRECTORY = "index/frames/";

    /** The pseudo segment number that selects the file {@code LAST}, the index of the unsealed segment. */
    public static final long LAST = 0;

    /** The first eight bytes of the file, "BLOCKDBX". Part of the file format, so it must never change. */
    private static final long MAGIC = 0x424c4f434b444258L;

    private static final int VERSION = 1;
    private static final int CHECKSUM_AT = 8;
    private static final int VERSION_AT = 12;
    private static final int FRAMES_AT = 32;
    private static final int FRAME_LENGTH = 24;

    /**
     * The maximum file length in bytes, which is enough for a segment of 40 GB. A longer file is rejected without being
     * read.
     */
    private static final int LENGTH_MAX = 16 << 20;

    /** The largest accepted frame offset. The limit keeps sums of offsets and lengths from overflowing. */
    private static final long OFFSET_MAX = 1L << 53;

    private final FileSystem fileSystem;
    private final Path directory;
    private final long number;

    /**
     * The decoded content of an index file: the number and nonce of its segment, and the index entries.
     *
     * @param frames the entries in ascending order; at least one
     */
    public record Content(long segment, long nonce, List<Start> frames) {}

    /**
     * Refers to one index file, without accessing it.
     *
     * @param ledger the directory of the segments
     * @param number the segment's number, or {@link #LAST}
     */
    public FrameIndexFile(FileSystem fileSystem, Path ledger, long number) {
        this.fileSystem = fileSystem;
        this.directory = ledger.resolveSibling(DIRECTORY);
        this.number = number;
    }

    /** Returns the numbers of the sealed segments that have an index file. */
    public static LongStream segments(FileSystem fileSystem, Path ledger) throws IOException {
        Path directory = ledger.resolveSibling(DIRECTORY);
        List<String> names = fileSystem.exists(directory) ? fileSystem.list(directory) : List.of();
        return names.stream().filter(name -> name.matches("[1-9][0-9]{0,9}")).mapToLong(Long::parseLong);
    }

    private String name() {
        return number == LAST ? "LAST" : Long.toString(number);
    }

    /**
     * Reads and validates the index file, or returns null if it does not exist.
     *
     * @param uncached whether to bypass the page cache
     * @throws CorruptionException if the file is corrupt, has another version, or has the name of another segment
     */
    public @Nullable Content read(boolean uncached) throws IOException {
        Path path = directory.resolve(name());
        try (ReadableFile file = uncached ? fileSystem.openUncached(path) : fileSystem.openForReading(path)) {
            long size = file.size();
            if (size <= FRAMES_AT || size > LENGTH_MAX || (size - FRAMES_AT) % FRAME_LENGTH != 0) {
                throw corruption(0, "expected a header and whole frames, found " + size + " bytes");
            }
            return parse(ThinFormat.readPadded(file, 0, (int) size).rewind());
        } catch (NoSuchFileException none) {
            return null;
        }
    }

    private Content parse(ByteBuffer in) throws CorruptionException {
        expect("magic", 0, MAGIC, in.getLong());
        expect("checksum", CHECKSUM_AT, in.getInt() & 0xffff_ffffL, checksum(in) & 0xffff_ffffL);
        expect("version", VERSION_AT, VERSION, in.getInt());
        long segment = in.getLong();
        if (number != LAST && segment != number) {
            throw corruption(0, "expected the frames of segment " + number + ", found those of " + segment);
        }
        long nonce = in.getLong();
        List<Start> frames = new ArrayList<>();
        Start before = new Start(-1, -1, 0);
        while (in.hasRemaining()) {
            Start frame = new Start(in.getLong(), in.getLong(), in.getLong());
            if (!before.isBefore(frame) || frame.offset() > OFFSET_MAX) {
                throw corruption(in.position() - FRAME_LENGTH, "expected a frame after " + before + ", found " + frame);
            }
            frames.add(frame);
            before = frame;
        }
        return new Content(segment, nonce, frames);
    }

    private void expect(String what, int offset, long expected, long found) throws CorruptionException {
        if (expected != found) {
            throw corruption(offset, what + " mismatch: expected %x, found %x".formatted(expected, found));
        }
    }

    private static int checksum(ByteBuffer bytes) {
        return ThinFormat.crc(bytes, VERSION_AT, bytes.capacity());
    }

    /**
     * Checks that {@code content} indexes the segment with this nonce and first frame. The error message omits the
     * nonce, which must stay secret.
     */
    public void checkOwner(Content content, long nonce, Start first) throws CorruptionException {
        if (content.nonce != nonce || !content.frames.get(0).equals(first)) {
            throw corruption(0, "the file was made for segment " + content.segment + " of another ledger or member");
        }
    }

    /**
     * Creates the exception for entry number {@code position} of {@code content}, which matches no frame of the
     * segment.
     */
    public CorruptionException wrongFrame(Content content, int position) {
        Start frame = content.frames.get(position);
        return corruption(
                FRAMES_AT + (long) position * FRAME_LENGTH,
                "expected block %s with first sequence %s at offset %s of segment %s, found no such block"
                        .formatted(frame.height(), frame.sequence(), frame.offset(), content.segment));
    }

    private CorruptionException corruption(long offset, String reason) {
        return new CorruptionException(
                DIRECTORY + name(), offset, 0, reason + ". No answer depends on this frame index: delete it");
    }

    /** Atomically creates or replaces the index file. */
    public void write(Content content) throws IOException {
        ByteBuffer out = ByteBuffer.allocate(FRAMES_AT + FRAME_LENGTH * content.frames.size());
        out.putLong(MAGIC).putInt(0).putInt(VERSION).putLong(content.segment).putLong(content.nonce);
        content.frames.forEach(
                frame -> out.putLong(frame.height()).putLong(frame.sequence()).putLong(frame.offset()));
        out.putInt(CHECKSUM_AT, checksum(out));
        fileSystem.createDirectories(directory);
        AtomicFileWriter.write(fileSystem, directory, name(), name() + ".tmp", out.array(), out.capacity());
    }

    /** Deletes the index file if it exists, and makes the deletion durable. */
    public void delete() throws IOException {
        Path path = directory.resolve(name());
        if (fileSystem.exists(path)) {
            fileSystem.delete(path);
            fileSystem.syncDirectory(directory);
        }
    }
}
