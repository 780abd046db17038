package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import io.blockdb.io.WritableFile;
import io.blockdb.proof.BlockHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.Deflater;

/**
 * Writes a compressed segment file from the verified blocks of a sealed segment, and chooses the chunk boundaries.
 * Small blocks share a chunk. A large block gets one chunk for its body and further ones for its values, so that
 * reading a value parses only a short chunk head.
 *
 * <p>Threading: not thread-safe.
 */
public final class PackedFileWriter implements AutoCloseable {
    /**
     * A chunk ends once it covers this many bytes of the original segment. With typical records, it then compresses to
     * about one disk page.
     */
    private static final int CHUNK_LENGTH = 32 << 10;

    private final ChunkWriter file;
    private final byte[] dictionary;
    private final Deflater deflater = new Deflater(Deflater.DEFAULT_COMPRESSION, true);
    private final ColumnCompressor compressor = new ColumnCompressor();
    private Chunk chunk = new Chunk();

    /** The chunk that is being filled. */
    private static final class Chunk {
        final ColumnWriter columns = new ColumnWriter();
        final CRC32C bodiesCrc = new CRC32C();
        final List<ValueSlot> slots = new ArrayList<>();
        final ByteWriter storedSlots = new ByteWriter(1 << 10);
        int length;
        int blocks;
        int entries;

        /**
         * The bytes that LZ4 has saved in the inline values of this chunk's blocks. They count towards the chunk's
         * size, because a reader must hash the uncompressed values.
         */
        int saved;
    }

    /**
     * Creates a writer for an empty file.
     *
     * @param segmentHeader the encoded header of the original segment
     * @param dictionary the preset Deflate dictionary, with typical bytes of unsalted value frames. It must contain
     *     nothing erasable
     */
    public PackedFileWriter(WritableFile out, byte[] segmentHeader, byte[] dictionary) {
        this.file = new ChunkWriter(
                out,
                new ByteWriter(segmentHeader.length)
                        .bytes(segmentHeader)
                        .bytes(dictionary)
                        .toBytes());
        this.dictionary = dictionary;
    }

    /**
     * Adds the segment's next block.
     *
     * @param full the block's full frame
     * @param stored the frame as the segment stores it: the same bytes, or a short frame
     */
    public void add(BlockHeader header, byte[] full, byte[] stored) throws IOException {
        ByteBuffer frame = ByteBuffer.wrap(full);
        int bodyLength = stored.length - frame.getInt(Frames.VALUE_AREA_LENGTH);
        int saved = frame.getInt(Frames.SMALL_RAW_LENGTH) - frame.getInt(Frames.SMALL_STORED_LENGTH);
        boolean large = stored.length + saved >= CHUNK_LENGTH;
        if (large) {
            endChunk();
        }
        chunk.blocks++;
        chunk.entries += Math.toIntExact(header.entryCount());
        if (bodyLength + saved > ChunkHead.BODIES_LENGTH_MAX) {
            addRaw(stored, bodyLength);
        } else {
            chunk.columns.add(header, frame, stored.length < full.length);
            chunk.bodiesCrc.update(stored, 0, bodyLength);
            chunk.length += bodyLength;
            chunk.saved += saved;
        }
        addValues(frame, large);
        if (large || isFull()) {
            endChunk();
        }
    }

    private boolean isFull() {
        return chunk.length + chunk.saved >= CHUNK_LENGTH || chunk.blocks == ChunkHead.BLOCKS_MAX;
    }

    private void addValues(ByteBuffer frame, boolean large) throws IOException {
        int count = frame.getInt(Frames.VALUE_COUNT);
        for (int i = 0; i < count; i++) {
            if (large && isFull()) {
                endChunk();
            }
            int row = Frames.VALUE_OFFSETS + Integer.BYTES * i;
            int from = frame.getInt(row);
            int length = (i + 1 < count ? frame.getInt(row + Integer.BYTES) : frame.capacity()) - from;
            chunk.slots.add(ValueSlot.pack(
                    frame, from, length, file.offset() + chunk.length, deflater, dictionary, chunk.storedSlots));
            chunk.length += length;
        }
    }

    /**
     * Writes bytes without splitting them into fields, as chunks with a single column each. The current chunk must not
     * cover any bytes yet.
     */
    private void addRaw(byte[] bytes, int length) throws IOException {
        for (int at = 0; at < length; at += CHUNK_LENGTH) {
            chunk.length = Math.min(CHUNK_LENGTH, length - at);
            chunk.bodiesCrc.update(bytes, at, chunk.length);
            writeChunk(List.of(new ByteWriter(chunk.length).bytes(bytes, at, chunk.length)));
        }
    }

    private void endChunk() throws IOException {
        if (chunk.length > 0) {
            writeChunk(chunk.columns.columns());
        }
    }

    private void writeChunk(List<ByteWriter> contents) throws IOException {
        ByteWriter stored = new ByteWriter(16 << 10);
        List<ChunkHead.Column> columns = new ArrayList<>();
        for (ByteWriter content : contents) {
            int start = stored.size();
            compressor.compress(columns.size(), content, stored);
            columns.add(new ChunkHead.Column(
                    content.size(), stored.size() - start, Frames.crc(stored.array(), start, stored.size())));
        }
        file.add(
                new ChunkHead(
                        chunk.length,
                        chunk.blocks,
                        chunk.entries,
                        (int) chunk.bodiesCrc.getValue(),
                        columns,
                        chunk.slots),
                stored.array(),
                chunk.storedSlots.array());
        chunk = new Chunk();
    }

    /**
     * Writes the segment's seal, the chunk table and the headers, and returns the file's length in bytes. Does not
     * sync.
     */
    public long finish(byte[] seal) throws IOException {
        endChunk();
        addRaw(seal, seal.length);
        return file.finish();
    }

    @Override
    public void close() {
        deflater.end();
        compressor.close();
    }
}
