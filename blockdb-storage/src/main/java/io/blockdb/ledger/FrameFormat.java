package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Position;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.proof.BlockHeader;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The format of a <i>frame</i>, the record in which a segment stores one block. Each frame begins at a multiple of 8
 * bytes. Frames cannot be rebuilt from other data, and never change except to erase values.
 *
 * <pre>
 * head, 104 bytes
 *    0  4  magic "BDBF"
 *    4  4  CRC32C of bytes 8 to 103
 *    8  8  nonce of the segment
 *   16  8  own offset in the segment
 *   24  8  height
 *   32  8  durable_blocks: how many blocks were known to be synced when this one was written
 *   40 32  consensus position, opaque, zeros = none; not hashed
 *   72  4  CRC32C of the body, as stored
 *   76  2  format version, 1
 *   78  2  flags: bit 0, the small values are LZ4; all others 0
 *   80  4  number of values framed by themselves
 *   84  4  length of the leaf data
 *   88  4  length of the small values, as stored
 *   92  4  length of the small values, raw
 *   96  4  inline_value_limit in force when the frame was written
 *  100  4  length of the area of value frames
 * body
 *  104 112 block header (LEDGER.md)
 *  216  4n  where each value framed by itself begins, from the start of the frame
 *    .   .  leaf data of the entries, in order; each tells its own length (LEDGER.md)
 *    .   .  small values, concatenated in the order of their entries, LZ4 where that pays
 *    .   .  zeros to a multiple of 8
 * value frames
 *    .   .  {@link ValueFrameFormat}, each at a multiple of 8
 * </pre>
 *
 * <p>A value gets its own frame if its entry has a salt (so that it can be erased) or if it is longer than
 * inline_value_limit. All others are <i>small values</i>, which are stored inline in the body.
 *
 * <p>Checksums: one covers the head except its magic, which is compared. Another covers the body, from the block header
 * to the end of the stored small values. Each value frame has its own. Padding has no checksum and must be zero. No
 * byte has two checksums. The hashes of LEDGER.md cover the leaf data and the raw values, never compressed bytes.
 *
 * <p>Torn writes: a frame is written with one positional write, and any part of it may be missing after a crash. A
 * reader that finds an invalid frame searches for later frame heads ({@link FrameHeadSearch}).
 *
 * <p>Later versions must keep the length of the head, its magic, checksum, nonce and offset, and the position of the
 * version, so that a reader can distinguish a newer frame from a corrupt one.
 *
 * <p>Versions: all releases from BlockDB 0.1 on write version 1.
 */
final class FrameFormat {
    /** The first four bytes of a full frame, "BDBF". Part of the file format, so it must never change. */
    static final int MAGIC = 0x42444246;

    static final int VERSION = 1;
    static final int HEAD_LENGTH = 104;
    static final int FLAG_LZ4 = 1;

    /**
     * The maximum length in bytes of a frame that a reader accepts. A block has at most 16 MiB, or one batch of 10,000
     * operations with 8 MiB of keys and values, plus system entries. The limit allows for that, and bounds the
     * allocation that a corrupt length can cause.
     */
    static final int LENGTH_MAX = 64 << 20;

    /**
     * The maximum length in bytes of a frame's content after the block header. The frame head, block header and padding
     * together take less than 512 bytes.
     */
    static final int CONTENT_LENGTH_MAX = LENGTH_MAX - 512;

    private static final VarHandle SHORT = MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private FrameFormat() {}

    /**
     * The decoded fields of a frame head.
     *
     * @param shortLength the stored length in bytes if the block is stored as a {@link ShortFrameFormat short frame}; 0
     *     for a full frame
     */
    record Head(
            long offset,
            long height,
            long durableBlocks,
            Position position,
            int bodyCrc,
            boolean lz4,
            int valueCount,
            int leafLength,
            int smallStoredLength,
            int smallRawLength,
            int inlineValueLimit,
            int valueAreaLength,
            int shortLength) {

        boolean isShort() {
            return shortLength > 0;
        }

        /**
         * Returns the length in bytes of the frame's body, from the block header to the end of the inline values,
         * without padding.
         */
        int bodyLength() {
            return BlockHeader.LENGTH + 4 * valueCount + leafLength + smallStoredLength;
        }

        /** Returns the offset of the first value frame, relative to the start of the block's frame. */
        int valueAreaStart() {
            return SegmentFormat.padded(HEAD_LENGTH + bodyLength());
        }

        /** Returns the number of bytes that the frame takes in its segment, which is a multiple of 8. */
        int frameLength() {
            return isShort() ? shortLength : valueAreaStart() + valueAreaLength;
        }
    }

    /** Writes the head with its checksum to {@code target} at {@code at}. */
    static void encodeHead(Head head, long nonce, byte[] target, int at) {
        encodeHead(head, head.bodyCrc, nonce, target, at);
    }

    /**
     * Writes the head to {@code target} at {@code at}, using {@code bodyCrc} instead of the body checksum in
     * {@code head}. A head parsed from a short frame lacks that checksum.
     */
    static void encodeHead(Head head, int bodyCrc, long nonce, byte[] target, int at) {
        INT.set(target, at, MAGIC);
        LONG.set(target, at + 8, nonce);
        LONG.set(target, at + 16, head.offset);
        LONG.set(target, at + 24, head.height);
        LONG.set(target, at + 32, head.durableBlocks);
        head.position.copyTo(target, at + 40);
        INT.set(target, at + 72, bodyCrc);
        SHORT.set(target, at + 76, (short) VERSION);
        SHORT.set(target, at + 78, (short) (head.lz4 ? FLAG_LZ4 : 0));
        INT.set(target, at + 80, head.valueCount);
        INT.set(target, at + 84, head.leafLength);
        INT.set(target, at + 88, head.smallStoredLength);
        INT.set(target, at + 92, head.smallRawLength);
        INT.set(target, at + 96, head.inlineValueLimit);
        INT.set(target, at + 100, head.valueAreaLength);
        INT.set(target, at + 4, SegmentFormat.crc(target, at + 8, HEAD_LENGTH - 8));
    }

    /**
     * Returns the length of the frame whose head is at {@code at}, or -1 if the head is corrupt, belongs elsewhere or
     * has another version. Unlike {@link #parseHead}, it builds no {@link Head}, which speeds up scans over many
     * frames.
     */
    static int frameLength(byte[] bytes, int at, long nonce, long offset) {
        if (!isHead(bytes, at, nonce, offset) || ((int) INT.get(bytes, at + 76) & ~FLAG_LZ4) != VERSION << 16) {
            return -1;
        }
        int valueCount = (int) INT.get(bytes, at + 80);
        int leafLength = (int) INT.get(bytes, at + 84);
        int smallStoredLength = (int) INT.get(bytes, at + 88);
        int valueAreaLength = (int) INT.get(bytes, at + 100);
        long content = 4L * valueCount + leafLength + smallStoredLength + valueAreaLength;
        if ((valueCount | leafLength | smallStoredLength | valueAreaLength) < 0 || content > CONTENT_LENGTH_MAX) {
            return -1;
        }
        int body = HEAD_LENGTH + BlockHeader.LENGTH + 4 * valueCount + leafLength + smallStoredLength;
        return SegmentFormat.padded(body) + valueAreaLength;
    }

    /**
     * Returns whether the 104 bytes at {@code at} are a frame head with a valid checksum and this nonce and offset.
     * Other fields are not checked.
     */
    static boolean isHead(byte[] bytes, int at, long nonce, long offset) {
        return (int) INT.get(bytes, at) == MAGIC
                && (long) LONG.get(bytes, at + 8) == nonce
                && isHeadOfAnySegment(bytes, at, offset);
    }

    /**
     * Returns whether the 104 bytes at {@code at} are a frame head with a valid checksum and this offset, regardless of
     * its nonce.
     */
    static boolean isHeadOfAnySegment(byte[] bytes, int at, long offset) {
        return (int) INT.get(bytes, at) == MAGIC
                && (long) LONG.get(bytes, at + 16) == offset
                && (int) INT.get(bytes, at + 4) == SegmentFormat.crc(bytes, at + 8, HEAD_LENGTH - 8);
    }

    /**
     * Parses the frame head at {@code at}, which was read from {@code offset} of the segment.
     *
     * @throws CorruptionException if the head is corrupt, or belongs to another segment or offset
     * @throws UnsupportedFormatException if the head is intact but has a newer version
     */
    static Head parseHead(String file, byte[] bytes, int at, long nonce, long offset)
            throws CorruptionException, UnsupportedFormatException {
        int magic = (int) INT.get(bytes, at);
        if (magic != MAGIC) {
            throw new CorruptionException(
                    file, offset, HEAD_LENGTH, "expected a block with magic %08x, found %08x".formatted(MAGIC, magic));
        }
        SegmentFormat.check(
                file,
                offset,
                HEAD_LENGTH,
                "block head",
                (int) INT.get(bytes, at + 4),
                SegmentFormat.crc(bytes, at + 8, HEAD_LENGTH - 8));
        if ((long) LONG.get(bytes, at + 8) != nonce) {
            throw new CorruptionException(file, offset, HEAD_LENGTH, "this block belongs to another segment");
        }
        long ownOffset = (long) LONG.get(bytes, at + 16);
        if (ownOffset != offset) {
            throw new CorruptionException(
                    file, offset, HEAD_LENGTH, "this block belongs to offset " + ownOffset + " of the segment");
        }
        int version = (short) SHORT.get(bytes, at + 76) & 0xffff;
        int flags = (short) SHORT.get(bytes, at + 78) & 0xffff;
        if (version != VERSION || (flags & ~FLAG_LZ4) != 0) {
            throw UnsupportedFormatException.version(
                    file + " @" + offset, version != VERSION ? version : VERSION + 1, 1, VERSION);
        }
        Head head = new Head(
                ownOffset,
                (long) LONG.get(bytes, at + 24),
                (long) LONG.get(bytes, at + 32),
                Position.of(bytes, at + 40),
                (int) INT.get(bytes, at + 72),
                (flags & FLAG_LZ4) != 0,
                (int) INT.get(bytes, at + 80),
                (int) INT.get(bytes, at + 84),
                (int) INT.get(bytes, at + 88),
                (int) INT.get(bytes, at + 92),
                (int) INT.get(bytes, at + 96),
                (int) INT.get(bytes, at + 100),
                0);
        checkLengths(file, head);
        return head;
    }

    static void checkLengths(String file, Head head) throws CorruptionException {
        int signs = head.valueCount
                | head.leafLength
                | head.smallStoredLength
                | head.smallRawLength
                | head.inlineValueLimit
                | head.valueAreaLength;
        boolean ok = signs >= 0
                && 4L * head.valueCount + head.leafLength + head.smallStoredLength + head.valueAreaLength
                        <= CONTENT_LENGTH_MAX
                && head.smallRawLength <= LENGTH_MAX
                && head.valueAreaLength % 8 == 0
                && head.height >= 0
                && head.durableBlocks >= 0
                && head.durableBlocks <= head.height;
        if (!ok) {
            throw new CorruptionException(file, head.offset, HEAD_LENGTH, "block head has impossible values: " + head);
        }
    }
}
