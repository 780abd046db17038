package io.blockdb.sstable;

import static io.blockdb.sstable.SstableFormat.COMPRESSION_HEX_KEYS;
import static io.blockdb.sstable.SstableFormat.COMPRESSION_LZ4;
import static io.blockdb.sstable.SstableFormat.COMPRESSION_NONE;
import static io.blockdb.sstable.SstableFormat.FRAME_HEAD_LENGTH;
import static io.blockdb.sstable.SstableFormat.KIND_DATA;

import io.blockdb.base.ByteWriter;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;

/**
 * Appends checksummed frames to an SSTable, and buffers them into large writes. On request it compresses a frame with
 * LZ4, if that saves an eighth.
 *
 * <p>Threading: not thread-safe.
 */
final class SstableFrameWriter {
    private static final LZ4Compressor LZ4 = LZ4Factory.fastestInstance().fastCompressor();
    private static final int WRITE_LENGTH = 256 << 10;

    /** The number of data pages that may be packed without trying LZ4, after a page on which LZ4 has lost. */
    private static final int UNTRIED_PAGES_MAX = 15;

    /** Such a page must pack as well as that one did, within this fraction of its raw length. */
    private static final double RATIO_TOLERANCE = 0.03;

    private final WritableFile file;
    private final long fileNumber;
    private final ByteWriter pending = new ByteWriter(WRITE_LENGTH + (WRITE_LENGTH >> 2));
    /** Number of bytes already written to the file. {@link #pending} follows them. */
    private long written;

    private byte[] compressed = new byte[0];
    private boolean lastPagePacked;

    /** The number of further data pages for which LZ4 is not tried, if they pack to at most {@link #untriedRatioMax}. */
    private int untriedPagesLeft;

    private double untriedRatioMax;

    SstableFrameWriter(WritableFile file, long fileNumber) {
        this.file = file;
        this.fileNumber = fileNumber;
    }

    /** Returns the file offset of the next byte to be appended, counting the buffered bytes. */
    long offset() {
        return written + pending.size();
    }

    /** Appends bytes without a frame, for header and footer. */
    void append(ByteWriter bytes) throws IOException {
        pending.bytes(bytes.array(), 0, bytes.size());
        writeWhenLarge();
    }

    /** Appends a frame with the content {@code raw[0, length)}. */
    FrameRef appendFrame(int kind, byte[] raw, int length, boolean compress) throws IOException {
        return appendShorter(kind, raw, length, compress ? compress(raw, length) : length);
    }

    /**
     * Appends a data page with LZ4 or with packed hexadecimal keys, whichever is shorter, or without compression if
     * neither saves an eighth.
     *
     * <p>Trying LZ4 on every page would take a fifth of a compaction. So after a page on which it has lost, it is not
     * tried on the next few pages that pack equally well. The pages on which it would win pack worse, because they have
     * long plain values or several revisions of a key.
     *
     * @param prefixLength the length of the prefix that all keys of the page share
     */
    FrameRef appendDataPage(byte[] raw, int length, int prefixLength, SstableCoder coder) throws IOException {
        if (untriedPagesLeft > 0) {
            int packedLength = coder.pack(
                    raw, length, prefixLength, Math.min((int) (untriedRatioMax * length), lengthMax(length)));
            if (packedLength >= 0) {
                untriedPagesLeft--;
                return appendStored(KIND_DATA, COMPRESSION_HEX_KEYS, length, coder.packed(), packedLength);
            }
        }
        int lz4Length = compress(raw, length);
        int packedLength = coder.pack(raw, length, prefixLength, Math.min(lz4Length - 1, lengthMax(length)));
        lastPagePacked = packedLength >= 0;
        if (!lastPagePacked) {
            untriedPagesLeft = 0;
            return appendShorter(KIND_DATA, raw, length, lz4Length);
        }
        untriedPagesLeft = UNTRIED_PAGES_MAX;
        untriedRatioMax = (double) packedLength / length + RATIO_TOLERANCE;
        return appendStored(KIND_DATA, COMPRESSION_HEX_KEYS, length, coder.packed(), packedLength);
    }

    /** Returns whether the last call of {@link #appendDataPage} has packed the keys. */
    boolean isLastPagePacked() {
        return lastPagePacked;
    }

    /** Returns the number of bytes that a frame would store for this content, with LZ4 if that saves an eighth. */
    static int storedLength(byte[] raw, int offset, int length) {
        int lz4Length = LZ4.compress(raw, offset, length).length;
        return lz4Length <= lengthMax(length) ? lz4Length : length;
    }

    /** Returns the greatest compressed length that is worth decompressing. */
    private static int lengthMax(int rawLength) {
        return rawLength - (rawLength >> 3);
    }

    /** Compresses {@code raw[0, length)} with LZ4 to {@link #compressed}, and returns the length of the result. */
    private int compress(byte[] raw, int length) {
        int bound = LZ4.maxCompressedLength(length);
        if (compressed.length < bound) {
            compressed = new byte[bound];
        }
        return LZ4.compress(raw, 0, length, compressed, 0, bound);
    }

    /** Appends {@code lz4Length} bytes of {@link #compressed} if that saves an eighth, or else the raw bytes. */
    private FrameRef appendShorter(int kind, byte[] raw, int length, int lz4Length) throws IOException {
        return lz4Length < length && lz4Length <= lengthMax(length)
                ? appendStored(kind, COMPRESSION_LZ4, length, compressed, lz4Length)
                : appendStored(kind, COMPRESSION_NONE, length, raw, length);
    }

    private FrameRef appendStored(int kind, int compression, int length, byte[] stored, int storedLength)
            throws IOException {
        long offset = offset();
        int head = pending.size();
        pending.u8(kind).u8(compression).i32(length).i32(storedLength);
        pending.i32(SstableFormat.frameChecksum(fileNumber, offset, pending.array(), head, stored, 0, storedLength));
        pending.bytes(stored, 0, storedLength);
        writeWhenLarge();
        return new FrameRef(offset, FRAME_HEAD_LENGTH + storedLength);
    }

    private void writeWhenLarge() throws IOException {
        if (pending.size() >= WRITE_LENGTH) {
            flush();
        }
    }

    /** Writes all pending bytes to the file. */
    void flush() throws IOException {
        file.write(written, pending.array(), 0, pending.size());
        written += pending.size();
        pending.clear();
    }
}
