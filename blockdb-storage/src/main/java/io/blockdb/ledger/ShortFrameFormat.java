package io.blockdb.ledger;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.Position;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * The <i>short frame</i>, a compact encoding of a block with one small entry. It omits the fields that the segment
 * header already has, and the two hashes that can be computed from the entry: the value's digest and the Merkle root.
 * Readers expand it to a full frame ({@link FrameFormat}), so code outside this package sees no difference.
 *
 * <pre>
 *    0  1  0xb0 plus the kind of the entry
 *    1  3  lengths of author, table and key, one byte each
 *    4  4  CRC32C of all other bytes of the frame, XOR the low 32 bits of its offset in the segment divided by 8
 *    8  6  the low 48 bits of the segment's nonce
 *   14  1  length of the value
 *   15  3  height, minus the first height of the segment
 *   18  3  sequence, minus the first sequence of the segment
 *   21  3  height minus durable_blocks
 *   24  7  timestamp
 *   31 32  hash of the previous block
 *   63  .  author, table, key, value; zeros to a multiple of 8
 * </pre>
 *
 * <p>A block needs a full frame if one of its numbers exceeds these fields, if it has a consensus position, or if its
 * entry has a salt, an expiry or a value frame. The first block of a segment always gets a full frame, so that a repair
 * can recover the whole nonce from it.
 *
 * <p>A short frame can be decoded without any other frame, so corruption loses only the blocks that it touches.
 *
 * <p>Versions: only segments of version 2 contain short frames.
 */
final class ShortFrameFormat {

    static final int HEAD_LENGTH = 63;

    private static final int ONE_BYTE_MAX = 0xff;
    private static final int THREE_BYTES_MAX = 0xff_ffff;

    static final int LENGTH_MAX = SegmentFormat.padded(HEAD_LENGTH + 4 * ONE_BYTE_MAX);

    /**
     * The first byte of a short frame is this marker plus the entry's kind. Part of the file format, so it must never
     * change.
     */
    private static final int MARKER = 0xb0;

    private static final int AUTHOR_LENGTH = 1;
    private static final int TABLE_LENGTH = 2;
    private static final int KEY_LENGTH = 3;
    private static final int CHECKSUM = 4;
    private static final int NONCE = 8;
    private static final int VALUE_LENGTH = 14;
    private static final int HEIGHT = 15;
    private static final int SEQUENCE = 18;
    private static final int UNSYNCED = 21;
    private static final int TIMESTAMP = 24;
    private static final int PREVIOUS_HASH = 31;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private ShortFrameFormat() {}

    // ---- Writing

    /**
     * Returns whether a block with this single entry can be stored as a short frame in {@code segment}. The caller has
     * checked that the value is stored inline.
     */
    static boolean holds(SegmentFormat.Header segment, BlockHeader block, BlockEntry entry, long durableBlocks) {
        return segment.version() >= SegmentFormat.VERSION_WITH_SHORT_FRAMES
                && block.height() > segment.firstHeight()
                && block.firstSequence() - segment.firstSequence() <= THREE_BYTES_MAX
                && block.height() - durableBlocks <= THREE_BYTES_MAX
                && ShortLeaf.fits(entry.leaf())
                && block.entriesRoot().matches(entry.leafHash(), 0)
                && block.ledgerId().equals(segment.ledgerId());
    }

    /** Writes a block's short frame to {@code out}, which must be empty. {@link #holds} must be true for the block. */
    static void encode(
            SegmentFormat.Header segment,
            long offset,
            BlockHeader block,
            BlockEntry entry,
            long durableBlocks,
            ByteWriter out) {
        byte[] leaf = entry.leaf();
        byte[] value = entry.value().value();
        int names = leaf.length - EntryLeaf.FIXED;
        out.grow(SegmentFormat.padded(HEAD_LENGTH + names + value.length));
        byte[] frame = out.array();
        LONG.set(frame, out.size() - Long.BYTES, 0L);
        INT.set(frame, 0, MARKER << 24 | ShortLeaf.shape(leaf));
        put(frame, NONCE, 6, segment.nonce());
        put(frame, VALUE_LENGTH, 1, value.length);
        put(frame, HEIGHT, 3, block.height() - segment.firstHeight());
        put(frame, SEQUENCE, 3, block.firstSequence() - segment.firstSequence());
        put(frame, UNSYNCED, 3, block.height() - durableBlocks);
        put(frame, TIMESTAMP, 7, block.timestamp());
        block.previousHash().copyTo(frame, PREVIOUS_HASH);
        System.arraycopy(leaf, ShortLeaf.NAMES, frame, HEAD_LENGTH, names);
        System.arraycopy(value, 0, frame, HEAD_LENGTH + names, value.length);
        out.setI32(CHECKSUM, checksum(frame, 0, offset));
    }

    /**
     * Writes the low {@code bytes} bytes of {@code number}, big-endian. The store always covers 8 bytes and clobbers
     * what follows, so fields must be written in ascending order.
     */
    private static void put(byte[] frame, int at, int bytes, long number) {
        LONG.set(frame, at, number << (Long.SIZE - Byte.SIZE * bytes));
    }

    private static long get(byte[] frame, int at, int bytes) {
        return (long) LONG.get(frame, at) >>> (Long.SIZE - Byte.SIZE * bytes);
    }

    private static int checksum(byte[] bytes, int at, long offset) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, at, CHECKSUM);
        crc.update(bytes, at + NONCE, length(bytes, at) - NONCE);
        return (int) (crc.getValue() ^ (offset / 8));
    }

    // ---- Reading

    /** Returns whether a frame that begins with this byte is a short frame. */
    static boolean isMarker(byte first) {
        int kind = (first & 0xff) - MARKER;
        return kind == EntryLeaf.KIND_PUT || kind == EntryLeaf.KIND_DELETE;
    }

    /** Returns the padded length of the short frame at {@code at}, from its length fields. Validates nothing. */
    static int length(byte[] bytes, int at) {
        return SegmentFormat.padded(HEAD_LENGTH + namesLength(bytes, at) + (bytes[at + VALUE_LENGTH] & 0xff));
    }

    private static int namesLength(byte[] bytes, int at) {
        return (bytes[at + AUTHOR_LENGTH] & 0xff) + (bytes[at + TABLE_LENGTH] & 0xff) + (bytes[at + KEY_LENGTH] & 0xff);
    }

    /**
     * Returns whether the {@code available} bytes at {@code at} begin with an intact short frame that has this nonce
     * and belongs at this segment offset.
     */
    static boolean isFrame(byte[] bytes, int at, int available, long nonce, long offset) {
        return available >= HEAD_LENGTH
                && hasNonce(bytes, at, nonce)
                && isFrameOfAnySegment(bytes, at, available, offset);
    }

    /**
     * Returns whether the {@code available} bytes at {@code at} begin with an intact short frame that belongs at this
     * segment offset, regardless of its nonce.
     */
    static boolean isFrameOfAnySegment(byte[] bytes, int at, int available, long offset) {
        return available >= HEAD_LENGTH
                && isMarker(bytes[at])
                && available >= length(bytes, at)
                && (int) INT.get(bytes, at + CHECKSUM) == checksum(bytes, at, offset);
    }

    static Hash previousHash(byte[] bytes, int at) {
        return Hash.of(bytes, at + PREVIOUS_HASH, Hash.LENGTH);
    }

    private static boolean hasNonce(byte[] bytes, int at, long nonce) {
        return get(bytes, at + NONCE, 6) == (nonce & 0xffff_ffff_ffffL);
    }

    /**
     * Returns whether the short frame at {@code at} has the nonce of {@code segment}, and this height and sequence.
     * Verifies no checksum.
     */
    static boolean continues(byte[] bytes, int at, SegmentFormat.Header segment, long height, long sequence) {
        return hasNonce(bytes, at, segment.nonce())
                && get(bytes, at + HEIGHT, 3) == height - segment.firstHeight()
                && get(bytes, at + SEQUENCE, 3) == sequence - segment.firstSequence();
    }

    /**
     * Verifies the checksum and nonce of the short frame at {@code at}, which was read from {@code offset} of the
     * segment.
     *
     * @return the head of the equivalent full frame, except that its body checksum is 0
     */
    static FrameFormat.Head parseHead(String file, byte[] bytes, int at, SegmentFormat.Header segment, long offset)
            throws CorruptionException {
        int length = length(bytes, at);
        SegmentFormat.check(
                file, offset, length, "block", (int) INT.get(bytes, at + CHECKSUM), checksum(bytes, at, offset));
        if (!hasNonce(bytes, at, segment.nonce())) {
            throw new CorruptionException(file, offset, length, "this block belongs to another segment");
        }
        long height = segment.firstHeight() + get(bytes, at + HEIGHT, 3);
        int valueLength = bytes[at + VALUE_LENGTH] & 0xff;
        FrameFormat.Head head = new FrameFormat.Head(
                offset,
                height,
                height - get(bytes, at + UNSYNCED, 3),
                Position.NONE,
                0,
                false,
                0,
                EntryLeaf.FIXED + namesLength(bytes, at),
                valueLength,
                valueLength,
                ONE_BYTE_MAX,
                0,
                length);
        FrameFormat.checkLengths(file, head);
        return head;
    }

    /**
     * Expands a short frame that {@link #parseHead} has accepted to a full frame, recomputing the omitted hashes, and
     * decodes the block.
     */
    static LedgerBlock expand(String file, SegmentFormat.Header segment, FrameFormat.Head head, byte[] stored)
            throws IOException {
        byte[] full = new byte[head.valueAreaStart()];
        int leaf = FrameFormat.HEAD_LENGTH + BlockHeader.LENGTH;
        int names = namesLength(stored, 0);
        System.arraycopy(stored, HEAD_LENGTH, full, leaf + ShortLeaf.NAMES, names);
        System.arraycopy(stored, HEAD_LENGTH + names, full, leaf + head.leafLength(), head.smallRawLength());
        ShortLeaf.complete(
                full, leaf, head.leafLength(), (int) INT.get(stored, 0) ^ (MARKER << 24), head.smallRawLength());
        BlockHeader block;
        try {
            block = new BlockHeader(
                    1,
                    head.height(),
                    segment.firstSequence() + get(stored, SEQUENCE, 3),
                    get(stored, TIMESTAMP, 7),
                    segment.ledgerId(),
                    previousHash(stored, 0),
                    MerkleTree.leafHash(full, leaf, head.leafLength()));
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(file, head.offset(), stored.length, "block header: " + e.getMessage(), e);
        }
        block.encode(full, FrameFormat.HEAD_LENGTH);
        FrameFormat.encodeHead(
                head, SegmentFormat.crc(full, FrameFormat.HEAD_LENGTH, head.bodyLength()), segment.nonce(), full, 0);
        return LedgerBlock.of(file, segment.fileNumber(), head, full, block);
    }

    /**
     * Converts between an entry's leaf data (LEDGER.md, section Entry) and the parts of it that a short frame stores.
     * The <i>names</i> are the author, table and key. The <i>shape</i> is four bytes: the entry's kind and the lengths
     * of the three names.
     */
    private static final class ShortLeaf {

        /** The offset in leaf data at which the author, table and key begin. */
        static final int NAMES = EntryLeaf.FIXED - Hash.LENGTH;

        private static final int KIND = 1;
        private static final int EXPIRES_AT = 16;

        /**
         * The offset in leaf data of the low byte of the author's length. The next three constants give that offset for
         * the lengths of the table name, the key and the value.
         */
        private static final int AUTHOR_LENGTH = 5;

        private static final int TABLE_LENGTH = 7;
        private static final int KEY_LENGTH = 11;
        private static final int VALUE_LENGTH = 15;

        private ShortLeaf() {}

        /**
         * Returns whether a short frame can represent this leaf data: it has no salt, flags or expiry, and each length
         * fits into one byte.
         */
        static boolean fits(byte[] leaf) {
            return (SegmentFormat.getLong(leaf, 0) & 0xff00_ffff_ff00_ff00L) == (long) EntryLeaf.FORMAT << 56
                    && (leaf[KIND] == EntryLeaf.KIND_PUT || leaf[KIND] == EntryLeaf.KIND_DELETE)
                    && (SegmentFormat.getLong(leaf, Long.BYTES) & 0xffff_ff00_ffff_ff00L) == 0
                    && SegmentFormat.getLong(leaf, EXPIRES_AT) == 0;
        }

        /**
         * Packs an entry's kind and the lengths of its author, table and key into four bytes. {@link #fits} must be
         * true for the entry.
         */
        static int shape(byte[] leaf) {
            return leaf[KIND] << 24
                    | (leaf[AUTHOR_LENGTH] & 0xff) << 16
                    | (leaf[TABLE_LENGTH] & 0xff) << 8
                    | (leaf[KEY_LENGTH] & 0xff);
        }

        /**
         * Fills in the format, kind, lengths and value digest of the leaf data at {@code at}. The array must already
         * contain the author, table and key, zeros in the other fields, and the value directly after the leaf data.
         */
        static void complete(byte[] array, int at, int length, int shape, int valueLength) {
            array[at] = EntryLeaf.FORMAT;
            array[at + KIND] = (byte) (shape >>> 24);
            array[at + AUTHOR_LENGTH] = (byte) (shape >>> 16);
            array[at + TABLE_LENGTH] = (byte) (shape >>> 8);
            array[at + KEY_LENGTH] = (byte) shape;
            array[at + VALUE_LENGTH] = (byte) valueLength;
            EntryLeaf.digest(array, at + length, valueLength, array, at + length - Hash.LENGTH);
        }
    }
}
