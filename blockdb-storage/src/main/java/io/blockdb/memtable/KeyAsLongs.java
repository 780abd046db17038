package io.blockdb.memtable;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Converts keys to 64-bit big-endian words. The last word is padded with zeros. The top bit of every word is flipped,
 * so that a signed comparison of words is an unsigned comparison of the bytes. If all words that two keys have in
 * common are equal, the shorter key is less, because it is a prefix of the longer one.
 */
final class KeyAsLongs {
    private static final VarHandle BIG_ENDIAN =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private KeyAsLongs() {}

    /** Number of words of a key with {@code length} bytes. */
    static int count(int length) {
        return (length + Long.BYTES - 1) >>> 3;
    }

    /**
     * Returns word {@code number} of {@code key[offset, offset + length)}, with its top bit flipped. The key must
     * extend into that word.
     */
    static long word(byte[] key, int offset, int length, int number) {
        int begin = number << 3;
        int rest = length - begin;
        if (rest >= Long.BYTES) {
            return (long) BIG_ENDIAN.get(key, offset + begin) ^ Long.MIN_VALUE;
        }
        if (length >= Long.BYTES) {
            // Read the key's last eight bytes, and shift out those that belong to the previous word.
            long last = (long) BIG_ENDIAN.get(key, offset + length - Long.BYTES);
            return (last << ((Long.BYTES - rest) << 3)) ^ Long.MIN_VALUE;
        }
        long word = 0;
        for (int i = 0; i < rest; i++) {
            word |= (key[offset + begin + i] & 0xffL) << (56 - (i << 3));
        }
        return word ^ Long.MIN_VALUE;
    }

    /** Writes the bytes of {@code word} to {@code target[offset, offset + 8)}. */
    static void unpack(long word, byte[] target, int offset) {
        BIG_ENDIAN.set(target, offset, word ^ Long.MIN_VALUE);
    }
}
