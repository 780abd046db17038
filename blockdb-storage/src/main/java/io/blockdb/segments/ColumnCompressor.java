package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import java.util.zip.Deflater;

/**
 * Compresses the columns of one packed file. Most of Deflate's time goes into the search for repeated strings, which
 * gains little in random keys or in values that LZ4 has already compressed. So a column gets Huffman coding alone while
 * samples show that this is about as small. Both results are ordinary Deflate streams.
 *
 * <p>Threading: one thread.
 */
final class ColumnCompressor implements AutoCloseable {
    /** Shorter columns are always searched. */
    private static final int LENGTH_MIN = 8 << 10;

    /** One chunk in this many is compressed in both ways. */
    private static final int SAMPLE_INTERVAL = 32;

    /** The search is skipped if it saves less than this part. */
    private static final int GAIN_PART = 16;

    private final Deflater searching = new Deflater(Deflater.DEFAULT_COMPRESSION, true);
    private final Deflater huffman = new Deflater(Deflater.BEST_SPEED, true);

    // ---- For each column
    private final int[] chunks = new int[ColumnWriter.COLUMNS];
    private final boolean[] huffmanSuffices = new boolean[ColumnWriter.COLUMNS];

    ColumnCompressor() {
        huffman.setStrategy(Deflater.HUFFMAN_ONLY);
    }

    /** Appends the stored form of a column. */
    void compress(int column, ByteWriter content, ByteWriter out) {
        if (content.size() < LENGTH_MIN) {
            deflate(searching, content, out);
        } else if (chunks[column]++ % SAMPLE_INTERVAL == 0) {
            int searched = deflate(searching, content, out);
            int coded = skipSearch(column, content, new ByteWriter(content.size()));
            huffmanSuffices[column] = coded <= searched + searched / GAIN_PART;
        } else if (huffmanSuffices[column] && !hasRepeats(content)) {
            skipSearch(column, content, out);
        } else {
            deflate(searching, content, out);
        }
    }

    /**
     * All tables share the columns, so a chunk can be unlike the sample. LZ4 finds that out in a fraction of Deflate's
     * time.
     */
    private static boolean hasRepeats(ByteWriter content) {
        return Lz4.compress(content.array(), 0, content.size(), new byte[Lz4.bound(content.size())], 0) > 0;
    }

    /** Digests shrink only where values repeat, and never by Huffman coding. */
    private int skipSearch(int column, ByteWriter content, ByteWriter out) {
        if (column != ColumnWriter.DIGESTS) {
            return deflate(huffman, content, out);
        }
        out.bytes(content.array(), 0, content.size());
        return content.size();
    }

    /** Returns the number of bytes appended. */
    private static int deflate(Deflater deflater, ByteWriter content, ByteWriter out) {
        int start = out.size();
        Deflate.compress(deflater, Deflate.NO_DICTIONARY, content.array(), 0, content.size(), out);
        return out.size() - start;
    }

    @Override
    public void close() {
        searching.end();
        huffman.end();
    }
}
