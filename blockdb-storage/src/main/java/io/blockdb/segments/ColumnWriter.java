package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.Hash;
import io.blockdb.base.Position;
import io.blockdb.proof.BlockHeader;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Splits the blocks of one chunk of a compressed segment into columns, and omits every hash, checksum and length that
 * {@link ColumnReader} can recompute. Inline values are kept exactly as the commit stored them, because LZ4 output need
 * not be reproducible.
 *
 * <p>Threading: not thread-safe.
 */
@SuppressWarnings("ByteBufferBackingArray") // Each ByteBuffer here wraps a whole array.
final class ColumnWriter {
    static final int COLUMNS = 5;

    /** The index of the column with the digests of the values that have their own frames. */
    static final int DIGESTS = 4;

    /**
     * The block flag for LZ4-compressed inline values. This and the following flags are part of the file format, so
     * they must never change.
     */
    static final int LZ4 = 1;

    static final int SHORT = 2;
    static final int HAS_ROOT = 4;
    static final int NEW_POSITION = 8;

    /**
     * The minimum number of entries for which a block's Merkle root is stored. With that many entries, the root costs
     * few bytes per entry, and saves a reader half of its hashing.
     */
    private static final int ENTRIES_FOR_ROOT = 16;

    private final ByteWriter blocks = new ByteWriter(1 << 10);
    private final ByteWriter entries = new ByteWriter(4 << 10);
    private final ByteWriter keys = new ByteWriter(8 << 10);
    private final ByteWriter values = new ByteWriter(16 << 10);
    private final ByteWriter digests = new ByteWriter(1 << 10);
    private final byte[] position = new byte[Position.LENGTH];
    private long timestamp;

    /**
     * Returns the uncompressed columns in the order in which they are stored, or an empty list if no block was added.
     */
    List<ByteWriter> columns() {
        return blocks.size() == 0 ? List.of() : List.of(blocks, entries, keys, values, digests);
    }

    /**
     * Appends the next block's fields to the columns.
     *
     * @param frame the block's verified full frame, even if the segment stores a short one
     * @param isShort whether the segment stores a short frame
     */
    void add(BlockHeader header, ByteBuffer frame, boolean isShort) {
        if (blocks.size() == 0) {
            blocks.bytes(header.previousHash().toBytes());
        }
        boolean lz4 = frame.getChar(Frames.FLAGS) != 0;
        boolean hasRoot = header.entryCount() >= ENTRIES_FOR_ROOT;
        boolean moved = !frame.slice(Frames.POSITION, Position.LENGTH).equals(ByteBuffer.wrap(position));
        blocks.varint(header.timestamp() - timestamp).varint(header.height() - frame.getLong(Frames.DURABLE_BLOCKS));
        timestamp = header.timestamp();
        blocks.u8((lz4 ? LZ4 : 0) | (isShort ? SHORT : 0) | (hasRoot ? HAS_ROOT : 0) | (moved ? NEW_POSITION : 0));
        blocks.varint(header.entryCount()).varint(frame.getInt(Frames.INLINE_VALUE_LIMIT));
        blocks.varint(frame.getInt(Frames.VALUE_COUNT)).varint(frame.getInt(Frames.VALUE_AREA_LENGTH));
        if (lz4) {
            blocks.varint(frame.getInt(Frames.SMALL_STORED_LENGTH)).varint(frame.getInt(Frames.SMALL_RAW_LENGTH));
        }
        for (int i = 0; moved && i < position.length; i++) {
            byte next = frame.get(Frames.POSITION + i);
            blocks.u8((next - position[i]) & 0xff);
            position[i] = next;
        }
        if (hasRoot) {
            blocks.bytes(header.entriesRoot().toBytes());
        }
        int smallAt = addEntries(frame, addValueOffsets(frame), header.entryCount());
        values.bytes(frame.array(), smallAt, frame.getInt(Frames.SMALL_STORED_LENGTH));
    }

    /**
     * Delta-encodes the offsets of a block's value frames, and returns the offset in {@code frame} at which the leaf
     * data begins.
     */
    private int addValueOffsets(ByteBuffer frame) {
        int end = Frames.VALUE_OFFSETS + Integer.BYTES * frame.getInt(Frames.VALUE_COUNT);
        int before = 0;
        for (int at = Frames.VALUE_OFFSETS; at < end; at += Integer.BYTES) {
            entries.varint(frame.getInt(at) - before);
            before = frame.getInt(at);
        }
        return end;
    }

    /**
     * Adds the {@code count} entries whose leaf data begins at {@code first}, run-length encoding their authors.
     * Returns the offset in {@code frame} at which the leaf data ends.
     */
    private int addEntries(ByteBuffer frame, int first, long count) {
        int leaf = first;
        for (long left = count; left > 0; ) {
            int runStart = leaf;
            ByteBuffer author = author(frame, leaf);
            int run = 0;
            for (; left > 0 && author(frame, leaf).equals(author); left--, run++) {
                leaf = addEntry(frame, leaf);
            }
            blocks.varint(run).varint(author.capacity());
            blocks.bytes(frame.array(), runStart + Frames.LEAF_AUTHOR, author.capacity());
        }
        return leaf;
    }

    private static ByteBuffer author(ByteBuffer frame, int leaf) {
        return frame.slice(leaf + Frames.LEAF_AUTHOR, frame.getChar(leaf + Frames.LEAF_AUTHOR_LENGTH));
    }

    private int addEntry(ByteBuffer frame, int leaf) {
        int table = leaf + Frames.LEAF_AUTHOR + frame.getChar(leaf + Frames.LEAF_AUTHOR_LENGTH);
        int key = table + frame.getChar(leaf + Frames.LEAF_TABLE_LENGTH);
        int digest = key + frame.getInt(leaf + Frames.LEAF_KEY_LENGTH);
        int valueLength = frame.getInt(leaf + Frames.LEAF_VALUE_LENGTH);
        long expiresAt = frame.getLong(leaf + Frames.LEAF_EXPIRES_AT);
        entries.i32(frame.getInt(leaf)).varint(key - table).varint(digest - key).varint(valueLength);
        // Store a future expiry relative to the block's timestamp, marked by the low bit. Most entries that expire have
        // a fixed time to live.
        entries.varint(expiresAt > timestamp ? 2 * (expiresAt - timestamp) + 1 : 2 * expiresAt);
        entries.bytes(frame.array(), table, key - table);
        keys.bytes(frame.array(), key, digest - key);
        if (frame.get(leaf + Frames.LEAF_SALT_LENGTH) != 0 || valueLength > frame.getInt(Frames.INLINE_VALUE_LIMIT)) {
            digests.bytes(frame.array(), digest, Hash.LENGTH);
        }
        return digest + Hash.LENGTH;
    }
}
