package io.blockdb.segments;

import io.blockdb.base.ByteWriter;

/** ASCII text without the highest bit of each byte. The bits follow each other from the highest on, and zeros fill the last byte. */
final class SevenBits {
    private static final int BITS = 7;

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
        int bits = 0;
        int count = 0;
        for (int i = at; i < at + length; i++) {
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

    /** Reads {@link #packedLength} bytes, and writes {@code length}. */
    static void unpack(byte[] packed, int from, byte[] target, int at, int length) {
        int bits = 0;
        int count = 0;
        for (int i = at, next = from; i < at + length; i++) {
            if (count < BITS) {
                bits = bits << Byte.SIZE | (packed[next++] & 0xff);
                count += Byte.SIZE;
            }
            count -= BITS;
            target[i] = (byte) ((bits >>> count) & 0x7f);
        }
    }
}
