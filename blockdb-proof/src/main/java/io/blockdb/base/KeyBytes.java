package io.blockdb.base;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Compares and copies keys eight bytes at a time. For short keys, which are the common case, this is faster than
 * {@link Arrays}, whose methods call into a JVM routine.
 *
 * @hidden
 */
@Internal
public final class KeyBytes {

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private KeyBytes() {}

    /** Returns the length of the common prefix of two byte ranges that both have the given length. */
    public static int shared(byte[] a, int aOffset, byte[] b, int bOffset, int length) {
        int at = 0;
        for (; at + Long.BYTES <= length; at += Long.BYTES) {
            long difference = (long) LONG.get(a, aOffset + at) ^ (long) LONG.get(b, bOffset + at);
            if (difference != 0) {
                return at + (Long.numberOfLeadingZeros(difference) >>> 3);
            }
        }
        while (at < length && a[aOffset + at] == b[bOffset + at]) {
            at++;
        }
        return at;
    }

    /** Copies a range of one array to another array. */
    public static void copy(byte[] from, int fromOffset, byte[] to, int toOffset, int length) {
        if (length < Long.BYTES || length > 2 * Long.BYTES) {
            System.arraycopy(from, fromOffset, to, toOffset, length);
            return;
        }
        int last = length - Long.BYTES;
        LONG.set(to, toOffset, (long) LONG.get(from, fromOffset));
        LONG.set(to, toOffset + last, (long) LONG.get(from, fromOffset + last));
    }

    /**
     * Compares two keys as unsigned bytes. Returns a negative number, zero or a positive number if the first is less
     * than, equal to or greater than the second.
     */
    public static int compare(byte[] a, int aOffset, int aLength, byte[] b, int bOffset, int bLength) {
        int shorter = Math.min(aLength, bLength);
        int at = shared(a, aOffset, b, bOffset, shorter);
        return at == shorter ? aLength - bLength : (a[aOffset + at] & 0xff) - (b[bOffset + at] & 0xff);
    }
}
