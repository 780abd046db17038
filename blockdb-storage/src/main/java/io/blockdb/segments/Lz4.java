package io.blockdb.segments;

import io.blockdb.base.CorruptionException;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;

/**
 * LZ4 compression of blocks. Data that does not shrink by at least an eighth is stored uncompressed. Works only on heap
 * arrays.
 */
public final class Lz4 {
    /**
     * Shorter input is not compressed. That would save a few dozen bytes, but calling
     * the native code takes a tenth of the time of a commit with one small value.
     */
    private static final int LENGTH_MIN = 256;

    private Lz4() {}

    /** Loads the native library at the first use. */
    private static final class Codec {
        static final LZ4Compressor COMPRESSOR = LZ4Factory.fastestInstance().fastCompressor();
        static final LZ4SafeDecompressor DECOMPRESSOR =
                LZ4Factory.fastestInstance().safeDecompressor();
    }

    /** The space that {@link #compress} needs for {@code length} bytes. Incompressible data grows a little. */
    public static int bound(int length) {
        return length + length / 255 + 16;
    }

    /**
     * Compresses into {@code target}, which has {@link #bound} bytes of room at {@code targetAt}.
     *
     * @return the compressed length, or 0 if compression saves too little; the content of {@code target} is then
     *     undefined
     */
    public static int compress(byte[] source, int at, int length, byte[] target, int targetAt) {
        if (length < LENGTH_MIN) {
            return 0;
        }
        int compressed = Codec.COMPRESSOR.compress(source, at, length, target, targetAt, bound(length));
        return compressed <= length - length / 8 ? compressed : 0;
    }

    /** Decompresses to exactly {@code rawLength} bytes. */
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
