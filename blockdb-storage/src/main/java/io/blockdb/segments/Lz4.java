package io.blockdb.segments;

import io.blockdb.base.CorruptionException;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;

/**
 * Compresses and decompresses byte arrays in LZ4's block format. Data that does not shrink by at least an eighth is
 * left for the caller to store uncompressed.
 */
public final class Lz4 {
    /**
     * Input with fewer bytes than this is not compressed. Compression would save a few dozen bytes, but the native call
     * takes a tenth of the time of a commit with one small value.
     */
    private static final int LENGTH_MIN = 256;

    private Lz4() {}

    /** A lazy holder, so that the native LZ4 library is loaded only on first use. */
    private static final class Codec {
        static final LZ4Compressor COMPRESSOR = LZ4Factory.fastestInstance().fastCompressor();
        static final LZ4SafeDecompressor DECOMPRESSOR =
                LZ4Factory.fastestInstance().safeDecompressor();
    }

    /**
     * Returns the output space in bytes that {@link #compress} needs for {@code length} bytes. Incompressible data
     * grows slightly.
     */
    public static int bound(int length) {
        return length + length / 255 + 16;
    }

    /**
     * Compresses {@code length} bytes of {@code source} into {@code target}, which must have {@link #bound} bytes of
     * space at {@code targetAt}.
     *
     * @return the compressed length, or 0 if the input is too short or shrinks too little. The content of
     *     {@code target} is then undefined
     */
    public static int compress(byte[] source, int at, int length, byte[] target, int targetAt) {
        if (length < LENGTH_MIN) {
            return 0;
        }
        int compressed = Codec.COMPRESSOR.compress(source, at, length, target, targetAt, bound(length));
        return compressed <= length - length / 8 ? compressed : 0;
    }

    /**
     * Decompresses {@code storedLength} bytes into a new array. {@code file} and {@code offset} are only for error
     * messages.
     *
     * @throws CorruptionException if the data is invalid, or does not yield exactly {@code rawLength} bytes
     */
    public static byte[] decompress(String file, long offset, byte[] source, int at, int storedLength, int rawLength)
            throws CorruptionException {
        byte[] raw = new byte[rawLength];
        int found;
        try {
            found = Codec.DECOMPRESSOR.decompress(source, at, storedLength, raw, 0, rawLength);
        } catch (LZ4Exception e) {
            throw new CorruptionException(file, offset, storedLength, "values do not decompress", e);
        }
        if (found != rawLength) {
            throw new CorruptionException(
                    file, offset, storedLength, "values decompress to " + found + " bytes, expected " + rawLength);
        }
        return raw;
    }
}
