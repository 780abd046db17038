package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/** Raw Deflate streams (RFC 1951). The caller owns the compressor or decompressor, and stores the checksum. */
final class Deflate {
    static final byte[] NO_DICTIONARY = {};

    private static final int STEP = 4 << 10;

    private Deflate() {}

    /**
     * Appends the stream, or the bytes themselves if it would save less than a sixteenth. Returns whether it is the
     * stream.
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
     * Fills {@code target} from {@code at} on. Returns the number of bytes, or -1 if the stream is invalid or too long.
     */
    static int expand(Inflater inflater, byte[] dictionary, ByteBuffer stream, byte[] target, int at) {
        inflater.reset();
        if (dictionary.length > 0) {
            inflater.setDictionary(dictionary);
        }
        inflater.setInput(stream);
        try {
            int length = inflater.inflate(target, at, target.length - at);
            // With a full target, the decompressor may not have seen the end yet.
            boolean ended = inflater.finished() || (inflater.inflate(new byte[1]) == 0 && inflater.finished());
            return ended && !stream.hasRemaining() ? length : -1;
        } catch (DataFormatException invalid) {
            return -1;
        }
    }
}
