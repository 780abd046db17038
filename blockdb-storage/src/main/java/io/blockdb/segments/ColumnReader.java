package io.blockdb.segments;

import static io.blockdb.segments.ChunkHead.BODIES_LENGTH_MAX;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.ByteReader;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.Position;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reconstructs the frames of a chunk's blocks, except their value frames, from the columns that {@link ColumnWriter}
 * has produced. The columns are untrusted: for any input, it either returns bytes or throws
 * {@link CorruptionException}, in bounded memory.
 *
 * <p>Threading: not thread-safe. An instance serves one call of {@link #outline} or {@link #bodies}.
 */
@SuppressWarnings("ByteBufferBackingArray") // Each ByteBuffer here wraps a whole array.
final class ColumnReader {
    /**
     * The number of extra bytes in the output buffer. A short frame is first built as a full frame, and the difference
     * between their lengths is less than this.
     */
    private static final int SPARE_LENGTH = 256;

    /**
     * The digest of an empty, unsalted value. It is precomputed because every delete and every request id's entry has
     * it.
     */
    private static final byte[] EMPTY_DIGEST =
            EntryLeaf.digest(new byte[0], new byte[0]).toBytes();

    private final long nonce;
    private final LedgerId ledgerId;
    private final FrameIndex.Start firstOfSegment;
    private final Column blocks;

    // ---- Fields of the block that is being reconstructed
    private final byte[] position = new byte[Position.LENGTH];
    private long offset;
    private long height;
    private long sequence;
    private long timestamp;
    private Hash previousHash;
    private long unsynced;
    private int flags;
    private int entryCount;
    private int inlineValueLimit;
    private int valueCount;
    private int valueAreaLength;
    private int lz4Length;
    private int lz4RawLength;
    private @Nullable Hash storedRoot;

    private static final class Column {
        final byte[] bytes;
        final ByteReader in;

        Column(byte[] bytes) {
            this.bytes = bytes;
            this.in = Frames.reader(bytes);
        }

        void copy(int length, ByteBuffer out) throws CorruptionException {
            out.put(bytes, in.skip(length), length);
        }
    }

    private record EntryColumns(Column entries, Column keys, Column values, Column digests) {}

    /**
     * Creates a reader for the chunk that begins at {@code start}.
     *
     * @param blocks the decompressed first column, which has the per-block fields
     */
    ColumnReader(PackedHeader file, FrameIndex.Start start, byte[] blocks) throws CorruptionException {
        this.nonce = file.nonce();
        this.ledgerId = file.ledgerId();
        this.firstOfSegment = file.firstFrame();
        this.blocks = new Column(blocks);
        this.offset = start.offset();
        this.height = start.height();
        this.sequence = start.sequence();
        this.previousHash = readHash();
    }

    /**
     * Returns the header and authors of the chunk's first block, or null if the block's Merkle root is not stored. Also
     * returns null for a short frame. Reconstructing a short frame does not use the stored root, so verification would
     * not detect a wrong root.
     */
    @Nullable
    BlockOutline outline() throws CorruptionException {
        readFields();
        Hash root = storedRoot;
        if (root == null || has(ColumnWriter.SHORT)) {
            return null;
        }
        List<BlockOutline.Run> authors = new ArrayList<>();
        for (int left = entryCount; left > 0; ) {
            int run = readRun(left);
            long first = sequence + entryCount - left;
            authors.add(new BlockOutline.Run(first, first + run, new String(readAuthor(), UTF_8)));
            left -= run;
        }
        return new BlockOutline(header(root), authors);
    }

    /**
     * Reconstructs the chunk's bytes other than value frames. They are at the start of the returned array, which is
     * slightly longer.
     *
     * @param all the chunk's five decompressed columns
     */
    byte[] bodies(ChunkHead head, List<byte[]> all) throws CorruptionException {
        EntryColumns columns = new EntryColumns(
                new Column(all.get(1)), new Column(all.get(2)), new Column(all.get(3)), new Column(all.get(4)));
        ByteBuffer out = ByteBuffer.allocate(head.bodiesLength() + SPARE_LENGTH);
        for (int i = 0; i < head.blocks(); i++) {
            readFields();
            writeFrame(columns, out);
        }
        if (out.position() != head.bodiesLength()) {
            throw Frames.damage("expected blocks of " + head.bodiesLength() + " bytes, found " + out.position());
        }
        return out.array();
    }

    private void readFields() throws CorruptionException {
        ByteReader in = blocks.in;
        timestamp += in.varint();
        unsynced = in.varint();
        flags = in.u8();
        entryCount = in.varint(BODIES_LENGTH_MAX / EntryLeaf.FIXED, "number of entries");
        inlineValueLimit = in.varint(Integer.MAX_VALUE, "inline_value_limit");
        valueCount = in.varint(entryCount, "number of values");
        valueAreaLength = in.varint(Integer.MAX_VALUE, "length of the values");
        if (has(ColumnWriter.LZ4)) {
            lz4Length = in.varint(BODIES_LENGTH_MAX, "stored length of the small values");
            lz4RawLength = in.varint(BODIES_LENGTH_MAX, "length of the small values");
        }
        for (int i = 0; has(ColumnWriter.NEW_POSITION) && i < position.length; i++) {
            position[i] = (byte) (position[i] + in.u8());
        }
        storedRoot = has(ColumnWriter.HAS_ROOT) ? readHash() : null;
    }

    private boolean has(int flag) {
        return (flags & flag) != 0;
    }

    private Hash readHash() throws CorruptionException {
        return Hash.of(blocks.bytes, blocks.in.skip(Hash.LENGTH), Hash.LENGTH);
    }

    private int readRun(int most) throws CorruptionException {
        int run = blocks.in.varint(most, "number of an author's entries");
        if (run == 0) {
            throw Frames.damage("an author has no entry");
        }
        return run;
    }

    private byte[] readAuthor() throws CorruptionException {
        return blocks.in.bytes(blocks.in.varint(EntryLeaf.AUTHOR_LENGTH_MAX, "length of an author"));
    }

    private BlockHeader header(Hash root) throws CorruptionException {
        try {
            return new BlockHeader(entryCount, height, sequence, timestamp, ledgerId, previousHash, root);
        } catch (IllegalArgumentException e) {
            throw Frames.damage("block header: " + e.getMessage());
        }
    }

    private void writeFrame(EntryColumns columns, ByteBuffer out) throws CorruptionException {
        int start = out.position();
        need(out, Frames.VALUE_OFFSETS + Integer.BYTES * valueCount);
        out.position(start + Frames.VALUE_OFFSETS);
        for (int i = 0, at = 0; i < valueCount; i++) {
            at += columns.entries.in.varint(Integer.MAX_VALUE, "distance of a value");
            out.putInt(at);
        }
        Column stored = columns.values;
        int storedAt = stored.in.position();
        Column small = has(ColumnWriter.LZ4)
                ? new Column(Lz4.decompress("", 0, stored.bytes, stored.in.skip(lz4Length), lz4Length, lz4RawLength))
                : stored;
        int leaves = out.position();
        BlockHeader header = header(writeLeaves(columns, small, out));
        int leafLength = out.position() - leaves;
        int storedLength = stored.in.position() - storedAt;
        need(out, storedLength + Long.BYTES);
        out.put(stored.bytes, storedAt, storedLength);
        if (has(ColumnWriter.SHORT)) {
            shorten(out, start, leaves, leafLength, storedLength);
        } else {
            header.encode(out.array(), start + Frames.HEAD_LENGTH);
            writeHead(out, start, leafLength, storedLength);
        }
        offset += (long) out.position() - start + valueAreaLength;
        height++;
        sequence += entryCount;
        previousHash = header.hash();
    }

    /**
     * Writes the leaf data of the current block's entries to {@code out}, and returns their Merkle root, which is
     * computed unless it was stored.
     */
    private Hash writeLeaves(EntryColumns columns, Column small, ByteBuffer out) throws CorruptionException {
        Hash root = storedRoot;
        byte[] hashes = new byte[root == null ? entryCount * Hash.LENGTH : 0];
        for (int i = 0; i < entryCount; ) {
            int runEnd = i + readRun(entryCount - i);
            for (byte[] author = readAuthor(); i < runEnd; i++) {
                int leaf = out.position();
                writeLeaf(columns, small, author, out);
                if (root == null) {
                    MerkleTree.leafHash(out.array(), leaf, out.position() - leaf, hashes, i * Hash.LENGTH);
                }
            }
        }
        return root == null ? MerkleTree.root(hashes, entryCount) : root;
    }

    private void writeLeaf(EntryColumns columns, Column small, byte[] author, ByteBuffer out)
            throws CorruptionException {
        ByteReader in = columns.entries.in;
        int leaf = out.position();
        int firstBytes = in.i32();
        int tableLength = in.varint(Character.MAX_VALUE, "length of a table's name");
        int keyLength = in.varint(EntryLeaf.KEY_LENGTH_MAX, "length of a key");
        int valueLength = in.varint(EntryLeaf.KEY_PLUS_VALUE_MAX, "length of a value");
        long expiry = in.varint();
        need(out, EntryLeaf.FIXED + author.length + tableLength + keyLength);
        out.putInt(firstBytes).putChar((char) author.length).putChar((char) tableLength);
        out.putInt(keyLength).putInt(valueLength).putLong(expiry / 2 + (expiry % 2 == 1 ? timestamp : 0));
        out.put(author);
        columns.entries.copy(tableLength, out);
        columns.keys.copy(keyLength, out);
        if (out.get(leaf + Frames.LEAF_SALT_LENGTH) != 0 || valueLength > inlineValueLimit) {
            columns.digests.copy(Hash.LENGTH, out);
        } else if (valueLength == 0) {
            out.put(EMPTY_DIGEST);
        } else {
            EntryLeaf.digest(small.bytes, small.in.skip(valueLength), valueLength, out.array(), out.position());
            out.position(out.position() + Hash.LENGTH);
        }
    }

    /** Writes the head and the padding of the full frame at {@code start}, whose body ends at the buffer's position. */
    private void writeHead(ByteBuffer out, int start, int leafLength, int storedLength) {
        int end = out.position();
        out.position(start).putInt(Frames.MAGIC).putInt(0).putLong(nonce).putLong(offset);
        out.putLong(height).putLong(height - unsynced).put(position);
        out.putInt(Frames.crc(out.array(), start + Frames.HEAD_LENGTH, end));
        out.putChar((char) Frames.VERSION).putChar((char) (flags & ColumnWriter.LZ4));
        out.putInt(valueCount).putInt(leafLength).putInt(storedLength);
        out.putInt(has(ColumnWriter.LZ4) ? lz4RawLength : storedLength);
        out.putInt(inlineValueLimit).putInt(valueAreaLength);
        out.putInt(start + Integer.BYTES, Frames.crc(out.array(), start + Long.BYTES, out.position()));
        pad(out.position(end));
    }

    /**
     * Converts the full frame at {@code start} to a short frame in place. Each byte moves towards the start, so none is
     * overwritten before it is read.
     */
    private void shorten(ByteBuffer out, int start, int leaf, int leafLength, int valueLength) {
        out.position(start).put((byte) (Frames.SHORT_MARKER + out.get(leaf + Frames.LEAF_KIND)));
        putLow(out, 1, out.getChar(leaf + Frames.LEAF_AUTHOR_LENGTH));
        putLow(out, 1, out.getChar(leaf + Frames.LEAF_TABLE_LENGTH));
        putLow(out, 1, out.getInt(leaf + Frames.LEAF_KEY_LENGTH));
        out.putInt(0);
        putLow(out, 6, nonce);
        putLow(out, 1, valueLength);
        putLow(out, 3, height - firstOfSegment.height());
        putLow(out, 3, sequence - firstOfSegment.sequence());
        putLow(out, 3, unsynced);
        putLow(out, 7, timestamp);
        out.put(previousHash.toBytes());
        out.put(out.array(), leaf + Frames.LEAF_AUTHOR, leafLength - EntryLeaf.FIXED);
        pad(out.put(out.array(), leaf + leafLength, valueLength));
        CRC32C crc = new CRC32C();
        crc.update(out.array(), start, Integer.BYTES);
        crc.update(out.array(), start + Long.BYTES, out.position() - start - Long.BYTES);
        out.putInt(start + Integer.BYTES, (int) (crc.getValue() ^ (offset / 8)));
    }

    private static void putLow(ByteBuffer out, int bytes, long number) {
        for (int i = bytes - 1; i >= 0; i--) {
            out.put((byte) (number >>> (Byte.SIZE * i)));
        }
    }

    private static void pad(ByteBuffer out) {
        while (out.position() % 8 != 0) {
            out.put((byte) 0);
        }
    }

    private static void need(ByteBuffer out, int length) throws CorruptionException {
        if (length > out.remaining()) {
            throw Frames.damage("the blocks are longer than their chunk");
        }
    }
}
