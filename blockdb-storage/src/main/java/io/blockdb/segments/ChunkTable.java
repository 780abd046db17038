package io.blockdb.segments;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.io.ReadableFile;
import java.io.IOException;

/**
 * The index of a compressed segment's chunks, which finds a chunk by segment offset, block height or sequence number.
 * The stored table only repeats fields of the chunk heads, so it is rebuilt from them if it is corrupt or truncated.
 *
 * <p>Threading: immutable.
 */
final class ChunkTable {
    // Each array has the start of every chunk, followed by the end of the last one. Offsets are in the original
    // segment, and positions in the file. Heights and sequences are those of the first block that begins in or after
    // the chunk.
    private final long[] offsets;
    private final long[] positions;
    private final long[] heights;
    private final long[] sequences;

    private ChunkTable(PackedHeader header, int count, ByteReader rows) throws CorruptionException {
        offsets = new long[count + 1];
        positions = new long[count + 1];
        heights = new long[count + 1];
        sequences = new long[count + 1];
        FrameIndex.Start first = header.firstFrame();
        offsets[0] = first.offset();
        positions[0] = header.fields().chunksAt();
        heights[0] = first.height();
        sequences[0] = first.sequence();
        for (int i = 0; i < count; i++) {
            offsets[i + 1] = offsets[i] + rows.varint(ChunkHead.LENGTH_MAX, "length of a chunk");
            positions[i + 1] = positions[i] + rows.varint(Integer.MAX_VALUE, "stored length of a chunk");
            heights[i + 1] = heights[i] + rows.varint(ChunkHead.BLOCKS_MAX, "number of blocks");
            sequences[i + 1] = sequences[i] + rows.varint(Integer.MAX_VALUE, "number of entries");
        }
    }

    /** Returns the table's approximate heap size in bytes. */
    long memoryBytes() {
        return 4L * Long.BYTES * offsets.length;
    }

    static void addRow(ByteWriter rows, ChunkHead head, long storedLength) {
        rows.varint(head.length()).varint(storedLength).varint(head.blocks()).varint(head.entries());
    }

    /**
     * Reads and validates the chunk table that is stored in the file.
     *
     * @throws CorruptionException if the table is corrupt or truncated
     */
    static ChunkTable read(ReadableFile file, PackedHeader header) throws IOException {
        PackedHeader.Fields fields = header.fields();
        if (file.size() < fields.copyAt()) {
            throw Frames.damage("the table is cut off");
        }
        byte[] bytes = ThinFormat.readPadded(file, fields.tableAt(), fields.tableLength())
                .array();
        Frames.checkCrc("table", fields.tableCrc(), Frames.crc(bytes, 0, bytes.length));
        ByteReader in = Frames.reader(bytes);
        ChunkTable table = new ChunkTable(header, in.varint(bytes.length / 4, "number of chunks"), in);
        if (table.offset(table.count()) != fields.size() || table.position(table.count()) != fields.tableAt()) {
            throw Frames.damage("the table does not fit the header");
        }
        return table;
    }

    /**
     * Rebuilds the table by scanning the chunk heads. The result covers only the chunks before the first corrupt head.
     */
    static ChunkTable rebuild(ReadableFile file, PackedHeader header) throws IOException {
        ByteWriter rows = new ByteWriter(1 << 10);
        int count = 0;
        long position = header.fields().chunksAt();
        try {
            for (long offset = Frames.SEGMENT_HEADER_LENGTH;
                    offset < header.fields().size();
                    count++) {
                ChunkHead.Placed chunk = ChunkHead.read(file, position, header.nonce(), offset);
                addRow(rows, chunk.head(), chunk.endsAt() - position);
                position = chunk.endsAt();
                offset += chunk.head().length();
            }
        } catch (CorruptionException endOfChunks) {
            // Stop at a corrupt chunk head. A later read beyond this point reports the corruption.
        }
        return new ChunkTable(header, count, Frames.reader(rows.toBytes()));
    }

    int count() {
        return offsets.length - 1;
    }

    long offset(int chunk) {
        return offsets[chunk];
    }

    long position(int chunk) {
        return positions[chunk];
    }

    long blocks(int chunk) {
        return chunk == count() ? 0 : heights[chunk + 1] - heights[chunk];
    }

    FrameIndex.Start start(int chunk) {
        return new FrameIndex.Start(heights[chunk], sequences[chunk], offsets[chunk]);
    }

    boolean agreesWith(int chunk, ChunkHead.Placed found) {
        return chunk < count()
                && found.endsAt() == positions[chunk + 1]
                && found.head().length() == offsets[chunk + 1] - offsets[chunk]
                && found.head().blocks() == blocks(chunk)
                && found.head().entries() == sequences[chunk + 1] - sequences[chunk];
    }

    /**
     * Returns the index of the chunk that covers a segment offset, or {@link #count} if the offset is after the last
     * chunk.
     */
    int atOffset(long offset) {
        return lastUpTo(offsets, offset);
    }

    /** Returns the index of the chunk in which the block at {@code height} begins. */
    int atHeight(long height) {
        return lastUpTo(heights, height);
    }

    /** Returns the index of the chunk in which the block that contains {@code sequence} begins. */
    int atSequence(long sequence) {
        return lastUpTo(sequences, sequence);
    }

    /**
     * Returns the last index whose key is at most {@code key}, or 0 if there is none. Keys may repeat, because a chunk
     * in which no block begins has the same height and sequence as its successor.
     */
    private static int lastUpTo(long[] keys, long key) {
        int low = 0;
        for (int high = keys.length - 1; low < high; ) {
            int middle = (low + high + 1) >>> 1;
            if (keys[middle] <= key) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }
}
