package io.blockdb.segments;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.io.RandomAccessBytes;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The header of one <i>chunk</i> of a compressed segment. A chunk stores a byte range of the original segment, as this
 * head followed by columns and slots. Each value frame in the range has a {@link ValueSlot}. All other bytes, the
 * <i>bodies</i>, are reconstructed from the columns.
 *
 * @param length the length of the range in bytes
 * @param blocks the number of blocks that begin in the range
 * @param entries the number of entries in those blocks
 * @param bodiesCrc the CRC32C of the bodies, which verifies their reconstruction
 * @param columns the five columns of {@link ColumnWriter}, a single column that is the bodies themselves, or none if
 *     the chunk has only values
 */
@SuppressWarnings("ByteBufferBackingArray") // Each ByteBuffer here wraps a whole array.
record ChunkHead(int length, int blocks, int entries, int bodiesCrc, List<Column> columns, List<ValueSlot> slots) {
    /**
     * The limit in bytes that applies separately to a chunk's bodies (its bytes other than value frames), to the total
     * of its uncompressed columns, and to one block's inline values. It bounds a reader's memory.
     */
    static final int BODIES_LENGTH_MAX = 4 << 20;

    /**
     * The maximum length in bytes of the segment range that one chunk stores. It allows for the longest value, plus the
     * data before it in the chunk.
     */
    static final int LENGTH_MAX = 9 << 20;

    static final int BLOCKS_MAX = 128;

    private static final int OWN_LENGTH = 4;
    private static final int FIELDS = 6;
    private static final int USUAL_LENGTH = 1 << 10;

    /**
     * Describes one stored column, which is a Deflate stream unless {@code storedLength} equals {@code length}. The
     * CRC32C covers the stored bytes.
     */
    record Column(int length, int storedLength, int crc) {}

    /**
     * A chunk head together with its location: the chunk's {@code offset} in the original segment, and the file
     * position of its first column.
     */
    record Placed(ChunkHead head, long offset, long columnsAt) {
        long slotsAt() {
            return columnsAt + head.columnsLength();
        }

        long endsAt() {
            return slotsAt() + head.slotsLength();
        }
    }

    int columnsLength() {
        int sum = 0;
        for (Column column : columns) {
            sum += column.storedLength;
        }
        return sum;
    }

    int slotsLength() {
        ValueSlot last = slots.isEmpty() ? null : slots.get(slots.size() - 1);
        return last == null ? 0 : last.at() + last.storedLength();
    }

    int bodiesLength() {
        int rest = length;
        for (ValueSlot slot : slots) {
            rest -= slot.length();
        }
        return rest;
    }

    ChunkHead withSlots(List<ValueSlot> others) {
        return new ChunkHead(length, blocks, entries, bodiesCrc, columns, others);
    }

    /**
     * Serialises this head, including its checksum.
     *
     * @param offset the segment offset at which the chunk's range begins
     */
    byte[] encode(long nonce, long offset) {
        ByteWriter out = new ByteWriter(USUAL_LENGTH).zeros(FIELDS);
        out.varint(length).varint(blocks).varint(entries).i32(bodiesCrc).varint(columns.size());
        columns.forEach(
                column -> out.varint(column.length).varint(column.storedLength).i32(column.crc));
        long end = offset;
        for (ValueSlot slot : slots) {
            out.varint((slot.offset() - end) / 8).varint(slot.length() / 8);
            out.varint(2L * slot.rawLength() + (slot.salted() ? 1 : 0)).varint(slot.storedLength());
            end = slot.end();
        }
        ByteBuffer head = ByteBuffer.wrap(out.toBytes()).putChar(OWN_LENGTH, (char) out.size());
        return head.putInt(0, checksum(head.array(), out.size(), nonce, offset)).array();
    }

    /**
     * Returns the CRC32C of a head, mixed with the segment's nonce and the chunk's offset. A chunk from another file or
     * offset therefore fails the check.
     */
    private static int checksum(byte[] head, int length, long nonce, long offset) {
        return Frames.crc(head, OWN_LENGTH, length) ^ (int) (nonce + offset);
    }

    static Placed read(ReadableFile file, long position, long nonce, long offset) throws IOException {
        ByteReader in = checkedFields(file::read, position, nonce, offset);
        long columnsAt = position + FIELDS + in.remaining();
        return new Placed(parse(in, offset), offset, columnsAt);
    }

    /**
     * Copies the chunk head at {@code position} to the heap, verifies its checksum, and returns a reader at its first
     * variable-length field.
     */
    private static ByteReader checkedFields(RandomAccessBytes file, long position, long nonce, long offset)
            throws IOException {
        byte[] bytes = new byte[USUAL_LENGTH];
        file.read(position, bytes, 0, USUAL_LENGTH);
        int length = Math.max(FIELDS, ByteBuffer.wrap(bytes).getChar(OWN_LENGTH));
        if (length > USUAL_LENGTH) {
            bytes = Arrays.copyOf(bytes, length);
            file.read(position + USUAL_LENGTH, bytes, USUAL_LENGTH, length - USUAL_LENGTH);
        }
        Frames.checkCrc("head", ByteBuffer.wrap(bytes).getInt(0), checksum(bytes, length, nonce, offset));
        return new ByteReader("", 0, bytes, FIELDS, length - FIELDS);
    }

    /**
     * Finds one value's slot, parsing the chunk head only up to that slot. In the result, {@link ValueSlot#at} counts
     * from the start of the head, not from the first slot.
     *
     * @param wanted the offset of the value's frame in the segment
     * @return the slot, or null if no value frame begins at {@code wanted}
     */
    static @Nullable ValueSlot findSlot(RandomAccessBytes file, long position, long nonce, long offset, long wanted)
            throws IOException {
        ByteReader in = checkedFields(file, position, nonce, offset);
        int at = FIELDS + in.remaining();
        long end = offset + in.varint(LENGTH_MAX, "length");
        long unusedBlocks = in.varint();
        long unusedEntries = in.varint();
        int unusedBodiesCrc = in.i32();
        for (Column column : parseColumns(in)) {
            at += column.storedLength;
        }
        for (long next = offset; in.remaining() > 0 && next <= wanted; ) {
            long start = next + 8 * in.varint();
            if (start == wanted) {
                return parseSlot(in, start, at, end);
            }
            next = start + 8 * in.varint();
            long unusedRawLength = in.varint();
            at += (int) in.varint();
        }
        return null;
    }

    private static ChunkHead parse(ByteReader in, long offset) throws CorruptionException {
        int length = in.varint(LENGTH_MAX, "length");
        ChunkHead head = new ChunkHead(
                length,
                in.varint(BLOCKS_MAX, "number of blocks"),
                in.varint(Integer.MAX_VALUE, "number of entries"),
                in.i32(),
                parseColumns(in),
                parseSlots(in, offset, offset + length));
        if (length == 0 || head.bodiesLength() > BODIES_LENGTH_MAX) {
            throw Frames.damage("a chunk cannot stand for " + length + " bytes");
        }
        if (head.blocks == 0 && head.entries > 0) {
            throw Frames.damage("it has entries, but no block");
        }
        return head;
    }

    private static List<Column> parseColumns(ByteReader in) throws CorruptionException {
        List<Column> columns = new ArrayList<>();
        int remainingBytes = BODIES_LENGTH_MAX;
        for (int remainingColumns = in.varint(ColumnWriter.COLUMNS, "number of columns");
                remainingColumns > 0;
                remainingColumns--) {
            int length = in.varint(remainingBytes, "length of a column");
            columns.add(new Column(length, in.varint(length, "stored length of a column"), in.i32()));
            remainingBytes -= length;
        }
        return columns;
    }

    private static List<ValueSlot> parseSlots(ByteReader in, long offset, long end) throws CorruptionException {
        List<ValueSlot> slots = new ArrayList<>(in.remaining() / 4);
        long next = offset;
        for (int at = 0; in.remaining() > 0; ) {
            long start = next + 8L * in.varint(LENGTH_MAX, "distance of a value");
            ValueSlot slot = parseSlot(in, start, at, end);
            slots.add(slot);
            next = slot.end();
            at += slot.storedLength();
        }
        return slots;
    }

    /**
     * Parses and validates the lengths that describe one slot.
     *
     * @param start the offset of the value's frame in the segment, which the caller has already parsed
     */
    private static ValueSlot parseSlot(ByteReader in, long start, int at, long end) throws CorruptionException {
        int length = 8 * in.varint(LENGTH_MAX, "length of a value's frame");
        int rawAndSalt = in.varint(2 * LENGTH_MAX, "length of a value");
        ValueSlot slot = new ValueSlot(
                start, length, rawAndSalt / 2, rawAndSalt % 2 == 1, at, in.varint(LENGTH_MAX, "length of a slot"));
        if (!slot.isPossible() || slot.end() > end) {
            throw Frames.damage("a slot has impossible lengths: " + slot);
        }
        return slot;
    }
}
