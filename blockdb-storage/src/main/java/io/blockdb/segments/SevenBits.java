package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Packs ASCII text into 7 bits per character, by dropping each byte's highest bit. Bits are stored most significant
 * first, and the last byte is padded with zeros.
 */
final class SevenBits {
    private static final int BITS = 7;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private SevenBits() {}

    static int packedLength(int length) {
        return length - length / Byte.SIZE;
    }

    static boolean isAscii(byte[] source, int at, int length) {
        int all = 0;
        for (int i = at; i < at + length; i++) {
            all |= source[i];
        }
        return all >= 0;
    }

    static void pack(byte[] source, int at, int length, ByteWriter out) {
        int i = at;
        // Pack eight characters at a time. The three steps merge adjacent groups of 7, 14 and 28 bits.
        for (; i + Long.BYTES <= at + length; i += Long.BYTES) {
            long word = (long) LONG.get(source, i);
            word = ((word & 0x7f007f007f007f00L) >>> 1) | (word & 0x007f007f007f007fL);
            word = ((word & 0x3fff00003fff0000L) >>> 2) | (word & 0x00003fff00003fffL);
            word = ((word & 0x0fffffff00000000L) >>> 4) | (word & 0x000000000fffffffL);
            out.i64(word << Byte.SIZE);
            out.truncate(out.size() - 1);
        }
        int bits = 0;
        int count = 0;
        for (; i < at + length; i++) {
            bits = bits << BITS | source[i];
            count += BITS;
            if (count >= Byte.SIZE) {
                count -= Byte.SIZE;
                out.u8((bits >>> count) & 0xff);
            }
        }
        if (count > 0) {
            out.u8((bits << (Byte.SIZE - count)) & 0xff);
        }
    }

    /**
     * Expands {@code length} characters into {@code target} at {@code at}, reading {@link #packedLength} bytes from
     * {@code packed}.
     */
    static void unpack(byte[] packed, int from, byte[] target, int at, int length) {
        int i = at;
        int next = from;
        // Unpack eight characters at a time. The 8-byte load reads one byte more than they occupy, so a ninth character
        // must follow.
        for (; i + Long.BYTES < at + length; i += Long.BYTES, next += BITS) {
            long word = (long) LONG.get(packed, next) >>> Byte.SIZE;
            word = ((word & 0x00fffffff0000000L) << 4) | (word & 0x000000000fffffffL);
            word = ((word & 0x0fffc0000fffc000L) << 2) | (word & 0x00003fff00003fffL);
            LONG.set(target, i, ((word & 0x3f803f803f803f80L) << 1) | (word & 0x007f007f007f007fL));
        }
        int bits = 0;
        int count = 0;
        for (; i < at + length; i++) {
            if (count < BITS) {
                bits = bits << Byte.SIZE | (packed[next++] & 0xff);
                count += Byte.SIZE;
            }
            count -= BITS;
            target[i] = (byte) ((bits >>> count) & 0x7f);
        }
    }
}
