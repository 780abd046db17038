package io.blockdb.sstable;

import static io.blockdb.sstable.SstableFormat.CODED_VERSION;
import static io.blockdb.sstable.SstableFormat.COMPRESSION_HEX_KEYS;
import static io.blockdb.sstable.SstableFormat.COMPRESSION_LZ4;
import static io.blockdb.sstable.SstableFormat.COMPRESSION_NONE;
import static io.blockdb.sstable.SstableFormat.FRAME_HEAD_LENGTH;
import static io.blockdb.sstable.SstableFormat.HEADER_LENGTH;
import static io.blockdb.sstable.SstableFormat.KIND_DATA;
import static io.blockdb.sstable.SstableFormat.KIND_DICTIONARY;
import static io.blockdb.sstable.SstableFormat.KIND_INDEX;
import static io.blockdb.sstable.SstableFormat.MAX_RAW_LENGTH;
import static io.blockdb.sstable.SstableFormat.STORED_LENGTH_AT;

import io.blockdb.base.ByteReader;
import io.blockdb.base.CorruptionException;
import io.blockdb.codec.Dictionary;
import io.blockdb.codec.HexKeys;
import java.io.IOException;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames of one SSTable: copies each to the heap, verifies its checksum and decompresses it. CRC32C and LZ4
 * are native or intrinsic code, which would crash the process on the mapped memory of a truncated file, so they work
 * only on the copy. It uses LZ4's safe decompressor, the only one that checks bounds.
 *
 * <p>Threading: thread-safe if the {@link ByteSource} is.
 */
final class SstableFrameReader {
    private static final LZ4SafeDecompressor LZ4 = LZ4Factory.fastestInstance().safeDecompressor();

    /**
     * The longest frame, in bytes, whose length is trusted as the referring page or footer states it. Before memory is
     * allocated for a longer frame, its own head must confirm the length.
     */
    private static final int UNCONFIRMED_LENGTH_MAX = 64 << 10;

    /**
     * The highest compression ratio of LZ4, which needs one byte for every 255 bytes of a match. It bounds the
     * uncompressed length that a frame may claim. Packed keys have a lower ratio.
     */
    private static final int LZ4_RATIO_MAX = 255;

    private final ByteSource source;
    private final String file;
    private final int version;
    private final long fileNumber;
    /** The file offset at or before which every frame must end. */
    private final long end;

    SstableFrameReader(ByteSource source, String file, int version, long fileNumber, long end) {
        this.source = source;
        this.file = file;
        this.version = version;
        this.fileNumber = fileNumber;
        this.end = end;
    }

    /** Reads a frame, which must be of the given kind, and returns its verified and decompressed content. */
    byte[] read(int kind, FrameRef frame) throws IOException {
        return read(kind, frame, null);
    }

    /**
     * Reads a frame, which must be of the given kind, and returns its verified and decompressed content. If
     * {@code buffer} is not null, the result may be that buffer's array, in which only the first
     * {@link PageBuffer#rawLength} bytes are valid.
     */
    byte[] read(int kind, FrameRef frame, @Nullable PageBuffer buffer) throws IOException {
        long offset = frame.offset();
        int length = frame.length();
        if (offset < HEADER_LENGTH || length < FRAME_HEAD_LENGTH || offset > end - length) {
            throw corrupt(frame, "frame is not between the header and " + end);
        }
        if (length > UNCONFIRMED_LENGTH_MAX) {
            confirmLength(frame);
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
        if (compression != COMPRESSION_NONE && kind != KIND_DATA && kind != KIND_INDEX) {
            throw corrupt(frame, "expected no compression in a frame of kind " + kind + ", found " + compression);
        }
        return switch (compression) {
            case COMPRESSION_NONE -> {
                if (rawLength != storedLength) {
                    throw corrupt(
                            frame,
                            "raw length is " + rawLength + ", but " + storedLength + " bytes are stored uncompressed");
                }
                byte[] raw = allocate(rawLength, buffer);
                System.arraycopy(bytes, FRAME_HEAD_LENGTH, raw, 0, rawLength);
                yield raw;
            }
            case COMPRESSION_LZ4 -> decompress(frame, bytes, rawLength, buffer);
            case COMPRESSION_HEX_KEYS -> {
                if (kind != KIND_DATA || version < CODED_VERSION) {
                    throw corrupt(frame, "packed keys in a frame of kind " + kind + " and version " + version);
                }
                yield unpack(frame, bytes, rawLength, buffer);
            }
            default -> throw corrupt(frame, "unknown compression " + compression);
        };
    }

    /** Reads a dictionary, and checks that it is the one that the properties name. */
    Dictionary readDictionary(DictionaryRef ref) throws IOException {
        DictionaryId id = ref.id();
        byte[] bytes = read(KIND_DICTIONARY, ref.frame());
        if (!id.equals(DictionaryId.of(id.table(), bytes, id.permille()))) {
            throw corrupt(ref.frame(), "the dictionary does not have the digest in the file's properties");
        }
        try {
            return Dictionary.parse(bytes);
        } catch (CorruptionException e) {
            throw corrupt(ref.frame(), e.reason());
        }
    }

    private void confirmLength(FrameRef frame) throws IOException {
        byte[] head = new byte[FRAME_HEAD_LENGTH];
        source.read(frame.offset(), head, 0, head.length);
        int expected = frame.length() - FRAME_HEAD_LENGTH;
        int found = new ByteReader(file, frame.offset(), head, STORED_LENGTH_AT, Integer.BYTES).i32();
        if (found != expected) {
            throw corrupt(frame, "expected a frame with " + expected + " stored bytes, found " + found);
        }
    }

    private static byte[] allocate(int rawLength, @Nullable PageBuffer buffer) {
        return buffer == null ? new byte[rawLength] : buffer.raw(rawLength);
    }

    /** Returns an array for the content of a compressed frame, after checking the length that its head claims. */
    private byte[] allocateChecked(FrameRef frame, int rawLength, @Nullable PageBuffer buffer)
            throws CorruptionException {
        long limit = Math.min(MAX_RAW_LENGTH, (long) LZ4_RATIO_MAX * frame.length());
        if (rawLength < 0 || rawLength > limit) {
            throw corrupt(frame, "raw length " + rawLength + " is over the limit of " + limit);
        }
        return allocate(rawLength, buffer);
    }

    private byte[] unpack(FrameRef frame, byte[] bytes, int rawLength, @Nullable PageBuffer buffer)
            throws CorruptionException {
        byte[] raw = allocateChecked(frame, rawLength, buffer);
        try {
            HexKeys.unpack(bytes, FRAME_HEAD_LENGTH, frame.length(), raw, rawLength);
            return raw;
        } catch (CorruptionException e) {
            throw corrupt(frame, e.reason());
        }
    }

    private byte[] decompress(FrameRef frame, byte[] bytes, int rawLength, @Nullable PageBuffer buffer)
            throws CorruptionException {
        byte[] raw = allocateChecked(frame, rawLength, buffer);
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
