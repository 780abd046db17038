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
 * The first part of a chunk, which says where its columns and slots are. A chunk stands for a range of the segment. The
 * frames of values in that range are in the slots. All its other bytes, the <i>bodies</i>, follow from the columns.
 *
 * @param length of the range
 * @param blocks how many blocks begin in the range
 * @param entries of these blocks
 * @param bodiesCrc checks what a reader has computed
 * @param columns those of {@link ColumnWriter}; or one, which is the bodies; or none
 */
@SuppressWarnings("ByteBufferBackingArray") // Each buffer wraps a whole array.
record ChunkHead(int length, int blocks, int entries, int bodiesCrc, List<Column> columns, List<ValueSlot> slots) {
    /**
     * Limits the bodies of a chunk, its columns together, and the small values of a block. So it limits a reader's
     * memory.
     */
    static final int BODIES_LENGTH_MAX = 4 << 20;

    /** The longest value fits, with those before it. */
    static final int LENGTH_MAX = 9 << 20;

    static final int BLOCKS_MAX = 128;

    private static final int OWN_LENGTH = 4;
    private static final int FIELDS = 6;
    private static final int USUAL_LENGTH = 1 << 10;

    /** It is a Deflate stream unless both lengths are equal. The checksum covers the stored bytes. */
    record Column(int length, int storedLength, int crc) {}

    /** A head that was read, and the position of its first column. */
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

    /** @param offset where the chunk's range begins */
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

    /** A chunk of another file, or from another place, has a wrong checksum. */
    private static int checksum(byte[] head, int length, long nonce, long offset) {
        return Frames.crc(head, OWN_LENGTH, length) ^ (int) (nonce + offset);
    }

    static Placed read(ReadableFile file, long position, long nonce, long offset) throws IOException {
        ByteReader in = checkedFields(file::read, position, nonce, offset);
        long columnsAt = position + FIELDS + in.remaining();
        return new Placed(parse(in, offset), offset, columnsAt);
    }

    /** Copies a head to the heap, and verifies its checksum. */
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
     * Finds one slot, and parses the head only that far. The {@code at} of the result counts from the start of the
     * head.
     *
     * @param wanted the offset of the value's frame in the segment
     * @return null if no slot begins there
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
        int room = BODIES_LENGTH_MAX;
        for (int left = in.varint(ColumnWriter.COLUMNS, "number of columns"); left > 0; left--) {
            int length = in.varint(room, "length of a column");
            columns.add(new Column(length, in.varint(length, "stored length of a column"), in.i32()));
            room -= length;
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

    /** Parses the rest of a slot's row, after its distance. */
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
