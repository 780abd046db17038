package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes finished chunks to a packed file, and then its table and headers. It does not sync.
 *
 * <p>Threading: one thread.
 */
final class ChunkWriter {
    private static final int BUFFER_LENGTH = 256 << 10;

    private final @Nullable WritableFile out;
    private final byte[] preface;
    private final ByteWriter buffer = new ByteWriter(8 << 10);
    private final ByteWriter rows = new ByteWriter(1 << 10);
    private int count;
    private long offset = Frames.SEGMENT_HEADER_LENGTH;

    /** The position of the next byte. The buffer has those directly before it. */
    private long position;

    /** @param out null to only measure */
    ChunkWriter(@Nullable WritableFile out, byte[] preface) {
        this.out = out;
        this.preface = preface;
        this.position = (long) PackedHeader.LENGTH + preface.length;
    }

    /** Where the range of the next chunk begins. */
    long offset() {
        return offset;
    }

    /** The head says how much of the two arrays counts. */
    void add(ChunkHead head, byte[] columns, byte[] slots) throws IOException {
        long start = position;
        byte[] encoded = head.encode(ByteBuffer.wrap(preface).getLong(Frames.SEGMENT_NONCE), offset);
        append(encoded, encoded.length);
        append(columns, head.columnsLength());
        append(slots, head.slotsLength());
        ChunkTable.addRow(rows, head, position - start);
        offset += head.length();
        count++;
    }

    /** Returns the length of the file. */
    long finish() throws IOException {
        ByteWriter table = new ByteWriter(rows.size()).varint(count).bytes(rows.toBytes());
        long others = position + preface.length + PackedHeader.LENGTH;
        table.zeros((others + table.size()) % 2 == 0 ? 1 : 0);
        PackedHeader header = new PackedHeader(
                new PackedHeader.Fields(
                        offset,
                        others + table.size(),
                        table.size(),
                        Frames.crc(table.array(), 0, table.size()),
                        preface.length,
                        Frames.crc(preface, 0, preface.length)),
                preface);
        table.bytes(header.back());
        append(table.array(), table.size());
        flush();
        byte[] front = header.front();
        write(0, front, front.length);
        return position;
    }

    private void append(byte[] bytes, int length) throws IOException {
        if (buffer.size() + length > BUFFER_LENGTH) {
            flush();
            write(position, bytes, length);
        } else {
            buffer.bytes(bytes, 0, length);
        }
        position += length;
    }

    private void flush() throws IOException {
        write(position - buffer.size(), buffer.array(), buffer.size());
        buffer.clear();
    }

    private void write(long at, byte[] bytes, int length) throws IOException {
        if (out != null && length > 0) {
            out.write(at, bytes, 0, length);
        }
    }
}
