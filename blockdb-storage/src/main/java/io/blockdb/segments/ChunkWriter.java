package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes encoded chunks to a compressed segment file, and finally the chunk table and both copies of the header. It
 * does not sync the file.
 *
 * <p>Threading: not thread-safe.
 */
final class ChunkWriter {
    private static final int BUFFER_LENGTH = 256 << 10;

    private final @Nullable WritableFile out;
    private final byte[] preface;
    private final ByteWriter buffer = new ByteWriter(8 << 10);
    private final ByteWriter rows = new ByteWriter(1 << 10);
    private int count;
    private long offset = Frames.SEGMENT_HEADER_LENGTH;

    /**
     * The file position of the next byte to be appended. {@link #buffer} holds the unwritten bytes directly before it.
     */
    private long position;

    /**
     * Creates a writer for an empty file.
     *
     * @param out the file, or null to only compute its length
     * @param preface the original segment's header, followed by the Deflate dictionary
     */
    ChunkWriter(@Nullable WritableFile out, byte[] preface) {
        this.out = out;
        this.preface = preface;
        this.position = (long) PackedHeader.LENGTH + preface.length;
    }

    /** Returns the offset in the original segment at which the next chunk begins. */
    long offset() {
        return offset;
    }

    /**
     * Appends a chunk: its head, columns and slots. The two arrays may be longer than the lengths that {@code head}
     * states.
     */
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

    /** Writes the chunk table and both copies of the header, and returns the file's length in bytes. */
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
