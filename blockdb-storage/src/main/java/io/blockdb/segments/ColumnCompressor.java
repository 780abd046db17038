package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import java.util.zip.Deflater;

/**
 * Compresses the columns of one segment's chunks with Deflate. Most of Deflate's time goes into the LZ77 search for
 * repeated strings, which gains little on random keys or on values that LZ4 has already compressed. So a column gets
 * only Huffman coding while samples show that the result is about as small. Both results are ordinary Deflate streams.
 *
 * <p>Threading: not thread-safe.
 */
final class ColumnCompressor implements AutoCloseable {
    /** Columns with fewer bytes than this always get full Deflate, including the search for repeated strings. */
    private static final int LENGTH_MIN = 8 << 10;

    /**
     * The sampling interval, in chunks. In a sampled chunk, a column is compressed both with full Deflate and with
     * Huffman coding alone, to compare the sizes.
     */
    private static final int SAMPLE_INTERVAL = 32;

    /** Huffman coding alone is used if its output is at most 1/16 larger than that of full Deflate. */
    private static final int MIN_SAVING_DIVISOR = 16;

    private final Deflater searching = new Deflater(Deflater.DEFAULT_COMPRESSION, true);
    private final Deflater huffman = new Deflater(Deflater.BEST_SPEED, true);

    // ---- Sampling state, indexed by column
    private final int[] chunks = new int[ColumnWriter.COLUMNS];
    private final boolean[] huffmanSuffices = new boolean[ColumnWriter.COLUMNS];

    ColumnCompressor() {
        huffman.setStrategy(Deflater.HUFFMAN_ONLY);
    }

    /**
     * Compresses the content of column number {@code column}, and appends it to {@code out}. Content that shrinks too
     * little is appended unchanged.
     */
    void compress(int column, ByteWriter content, ByteWriter out) {
        if (content.size() < LENGTH_MIN) {
            deflate(searching, content, out);
        } else if (chunks[column]++ % SAMPLE_INTERVAL == 0) {
            int searched = deflate(searching, content, out);
            int coded = skipSearch(column, content, new ByteWriter(content.size()));
            huffmanSuffices[column] = coded <= searched + searched / MIN_SAVING_DIVISOR;
        } else if (huffmanSuffices[column] && !hasRepeats(content)) {
            skipSearch(column, content, out);
        } else {
            deflate(searching, content, out);
        }
    }

    /**
     * Returns whether LZ4 finds enough repetition in a column to compress it. This test takes a fraction of Deflate's
     * time. It is needed because all tables share the columns, so a chunk's data can differ from that of the last
     * sampled chunk.
     */
    private static boolean hasRepeats(ByteWriter content) {
        return Lz4.compress(content.array(), 0, content.size(), new byte[Lz4.bound(content.size())], 0) > 0;
    }

    /**
     * Appends a column with Huffman coding alone, and returns the number of bytes appended. The column of digests is
     * copied unchanged, because Huffman coding never shrinks hashes.
     */
    private int skipSearch(int column, ByteWriter content, ByteWriter out) {
        if (column != ColumnWriter.DIGESTS) {
            return deflate(huffman, content, out);
        }
        out.bytes(content.array(), 0, content.size());
        return content.size();
    }

    /** Compresses {@code content} to {@code out}, and returns the number of bytes appended. */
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
