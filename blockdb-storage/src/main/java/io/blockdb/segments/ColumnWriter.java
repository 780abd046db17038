package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.Hash;
import io.blockdb.base.Position;
import io.blockdb.proof.BlockHeader;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Splits the blocks of one chunk into columns, and leaves out every hash, checksum and length that {@link ColumnReader}
 * can compute. Small values stay as the commit has stored them, because LZ4 need not give the same bytes twice.
 *
 * <p>Threading: one thread.
 */
@SuppressWarnings("ByteBufferBackingArray") // Each buffer wraps a whole array.
final class ColumnWriter {
    static final int COLUMNS = 5;

    /** The number of the column with the digests of framed values. */
    static final int DIGESTS = 4;

    /** The flags of a block. Stored on disk, never renumber. */
    static final int LZ4 = 1;

    static final int SHORT = 2;
    static final int HAS_ROOT = 4;
    static final int NEW_POSITION = 8;

    /** From this many entries on, the root costs few bytes for each, and saves a reader half of its hashing. */
    private static final int ENTRIES_FOR_ROOT = 16;

    private final ByteWriter blocks = new ByteWriter(1 << 10);
    private final ByteWriter entries = new ByteWriter(4 << 10);
    private final ByteWriter keys = new ByteWriter(8 << 10);
    private final ByteWriter values = new ByteWriter(16 << 10);
    private final ByteWriter digests = new ByteWriter(1 << 10);
    private final byte[] position = new byte[Position.LENGTH];
    private long timestamp;

    /** The columns in their stored order; none if there is no block. */
    List<ByteWriter> columns() {
        return blocks.size() == 0 ? List.of() : List.of(blocks, entries, keys, values, digests);
    }

    /** @param frame the checked full frame of the next block, also if the segment has a short one */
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

    /** Returns where the leaf data begins. */
    private int addValueOffsets(ByteBuffer frame) {
        int end = Frames.VALUE_OFFSETS + Integer.BYTES * frame.getInt(Frames.VALUE_COUNT);
        int before = 0;
        for (int at = Frames.VALUE_OFFSETS; at < end; at += Integer.BYTES) {
            entries.varint(frame.getInt(at) - before);
            before = frame.getInt(at);
        }
        return end;
    }

    /** Returns where the leaf data ends. */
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
        // Most entries that expire do so a fixed time after their block.
        entries.varint(expiresAt > timestamp ? 2 * (expiresAt - timestamp) + 1 : 2 * expiresAt);
        entries.bytes(frame.array(), table, key - table);
        keys.bytes(frame.array(), key, digest - key);
        if (frame.get(leaf + Frames.LEAF_SALT_LENGTH) != 0 || valueLength > frame.getInt(Frames.INLINE_VALUE_LIMIT)) {
            digests.bytes(frame.array(), digest, Hash.LENGTH);
        }
        return digest + Hash.LENGTH;
    }
}
