package io.blockdb.sstable;

import static io.blockdb.sstable.SstableFormat.COMPRESSION_LZ4;
import static io.blockdb.sstable.SstableFormat.COMPRESSION_NONE;
import static io.blockdb.sstable.SstableFormat.FRAME_HEAD_LENGTH;
import static io.blockdb.sstable.SstableFormat.HEADER_LENGTH;
import static io.blockdb.sstable.SstableFormat.MAX_RAW_LENGTH;

import io.blockdb.base.ByteReader;
import io.blockdb.base.CorruptionException;
import java.io.IOException;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import org.jspecify.annotations.Nullable;

/**
 * Reads frames of one file: copies them to the heap, verifies the checksum and decompresses them. CRC32C and LZ4 are
 * native or intrinsic code, which would crash the process on mapped memory if the file was truncated, so they only work
 * on the copy. Of LZ4's decompressors, only the safe one checks its bounds.
 *
 * <p>Threading: any thread, if the source allows it.
 */
final class SstableFrameReader {
    private static final LZ4SafeDecompressor LZ4 = LZ4Factory.fastestInstance().safeDecompressor();

    private final ByteSource source;
    private final String file;
    private final long fileNumber;
    /** Frames end at or before this offset. */
    private final long end;

    SstableFrameReader(ByteSource source, String file, long fileNumber, long end) {
        this.source = source;
        this.file = file;
        this.fileNumber = fileNumber;
        this.end = end;
    }

    /** Returns the raw bytes of a frame, which must have this kind. */
    byte[] read(int kind, FrameRef frame) throws IOException {
        return read(kind, frame, null);
    }

    /** As {@link #read(int, FrameRef)}. With a buffer, the raw bytes are at the beginning of an array of that buffer. */
    byte[] read(int kind, FrameRef frame, @Nullable PageBuffer buffer) throws IOException {
        long offset = frame.offset();
        int length = frame.length();
        if (offset < HEADER_LENGTH || length < FRAME_HEAD_LENGTH || offset > end - length) {
            throw corrupt(frame, "frame is not between the header and " + end);
        }
        byte[] bytes = buffer == null ? new byte[length] : buffer.stored(length);
        source.read(offset, bytes, 0, length);
        int storedLength = length - FRAME_HEAD_LENGTH;

        ByteReader fields = new ByteReader(file, offset, bytes, 0, FRAME_HEAD_LENGTH);
        int foundKind = fields.u8();
        int compression = fields.u8();
        int rawLength = fields.i32();
        int statedLength = fields.i32();
        int expected = fields.i32();
        int found = SstableFormat.frameChecksum(fileNumber, offset, bytes, 0, bytes, FRAME_HEAD_LENGTH, storedLength);
        if (found != expected) {
            throw corrupt(frame, "page checksum mismatch: expected %08x, found %08x".formatted(expected, found));
        }
        if (foundKind != kind || statedLength != storedLength) {
            throw corrupt(
                    frame,
                    "expected a frame of kind " + kind + " with " + storedLength + " stored bytes, found kind "
                            + foundKind + " with " + statedLength);
        }
        return switch (compression) {
            case COMPRESSION_NONE -> {
                if (rawLength != storedLength) {
                    throw corrupt(
                            frame,
                            "raw length is " + rawLength + ", but " + storedLength + " bytes are stored uncompressed");
                }
                byte[] raw = room(rawLength, buffer);
                System.arraycopy(bytes, FRAME_HEAD_LENGTH, raw, 0, rawLength);
                yield raw;
            }
            case COMPRESSION_LZ4 -> decompress(frame, bytes, rawLength, buffer);
            default -> throw corrupt(frame, "unknown compression " + compression);
        };
    }

    private static byte[] room(int rawLength, @Nullable PageBuffer buffer) {
        return buffer == null ? new byte[rawLength] : buffer.raw(rawLength);
    }

    private byte[] decompress(FrameRef frame, byte[] bytes, int rawLength, @Nullable PageBuffer buffer)
            throws CorruptionException {
        if (rawLength < 0 || rawLength > MAX_RAW_LENGTH) {
            throw corrupt(frame, "raw length " + rawLength + " is over the limit of " + MAX_RAW_LENGTH);
        }
        byte[] raw = room(rawLength, buffer);
        try {
            int length =
                    LZ4.decompress(bytes, FRAME_HEAD_LENGTH, frame.length() - FRAME_HEAD_LENGTH, raw, 0, rawLength);
            if (length != rawLength) {
                throw corrupt(frame, "decompresses to " + length + " bytes, expected " + rawLength);
            }
            return raw;
        } catch (LZ4Exception e) {
            throw new CorruptionException(file, frame.offset(), frame.length(), "page cannot be decompressed", e);
        }
    }

    private CorruptionException corrupt(FrameRef frame, String reason) {
        return new CorruptionException(file, frame.offset(), frame.length(), reason);
    }
}
