package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/**
 * Compresses and decompresses raw Deflate streams (RFC 1951). The caller owns the {@link Deflater} or {@link Inflater},
 * and must store its own checksum.
 */
final class Deflate {
    static final byte[] NO_DICTIONARY = {};

    private static final int STEP = 4 << 10;

    private Deflate() {}

    /**
     * Appends the compressed bytes to {@code out} and returns true. If compression saves no more than 1/16, appends the
     * original bytes instead and returns false.
     */
    static boolean compress(Deflater deflater, byte[] dictionary, byte[] source, int at, int length, ByteWriter out) {
        int start = out.size();
        deflater.reset();
        if (dictionary.length > 0) {
            deflater.setDictionary(dictionary);
        }
        deflater.setInput(source, at, length);
        deflater.finish();
        while (!deflater.finished()) {
            int free = out.grow(STEP);
            out.truncate(free + deflater.deflate(out.array(), free, STEP));
        }
        if (out.size() - start < length - length / 16) {
            return true;
        }
        out.truncate(start);
        out.bytes(source, at, length);
        return false;
    }

    /**
     * Decompresses {@code stream} into {@code target} from {@code at} on. Returns the number of bytes produced, or -1
     * if the stream is invalid, does not fit, or is followed by further bytes.
     */
    static int expand(Inflater inflater, byte[] dictionary, ByteBuffer stream, byte[] target, int at) {
        inflater.reset();
        if (dictionary.length > 0) {
            inflater.setDictionary(dictionary);
        }
        inflater.setInput(stream);
        try {
            int length = inflater.inflate(target, at, target.length - at);
            // If the target is exactly full, the inflater may not have reached the stream's end marker yet.
            boolean ended = inflater.finished() || (inflater.inflate(new byte[1]) == 0 && inflater.finished());
            return ended && !stream.hasRemaining() ? length : -1;
        } catch (DataFormatException invalid) {
            return -1;
        }
    }
}
