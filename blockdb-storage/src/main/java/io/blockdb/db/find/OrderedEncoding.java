package io.blockdb.db.find;

import io.blockdb.base.ByteWriter;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An order-preserving encoding of field values. Compared as unsigned bytes, the values sort as false, true, numbers,
 * strings by code point, and times. The encoding is prefix-free, so a concatenation of several values also sorts
 * correctly.
 * <pre>
 *   10 00 / 10 01                            false / true
 *   20 02                                    0
 *   20 03 exponent digits 00                 a positive number 0.d1d2… * 10^exponent without trailing zeros
 *   20 01 exponent digits 00                 a negative number: its magnitude, with the bytes after 01 inverted
 *   30 UTF-8 with 00 ff for each 00, 00 01   a string
 *   40 time + 2^63, 8 bytes                  a time in microseconds since the Unix epoch
 *   exponent: 80 + exponent from -100 to 100; else f0 (or 10, if it is negative) and the exponent + 2^63, 8 bytes
 *   digits: one byte for each pair of decimal digits, which is their value + 1
 * </pre>
 *
 * <p>This is version 1 of the format, which all releases from BlockDB 0.1 use.
 */
final class OrderedEncoding {
    static final int BOOLEAN = 0x10;
    static final int NUMBER = 0x20;
    static final int TEXT = 0x30;
    static final int TIME = 0x40;

    private static final int NEGATIVE = 1;
    private static final int ZERO = 2;
    private static final int POSITIVE = 3;

    private static final int SHORT_EXPONENT_MAX = 100;
    private static final int LARGE_EXPONENT = 0xf0;
    private static final int SMALL_EXPONENT = 0x10;

    private OrderedEncoding() {}

    static byte[] bool(boolean value) {
        return new byte[] {BOOLEAN, (byte) (value ? 1 : 0)};
    }

    static byte[] time(long micros) {
        return new ByteWriter(9).u8(TIME).i64(micros ^ Long.MIN_VALUE).toBytes();
    }

    /** Decodes the result of {@link #time}. */
    static long micros(byte[] time) {
        long biased = 0;
        for (int i = 1; i < time.length; i++) {
            biased = (biased << 8) | (time[i] & 0xff);
        }
        return biased ^ Long.MIN_VALUE;
    }

    static byte[] number(long value) {
        if (value == 0 || value == Long.MIN_VALUE) {
            return number(BigDecimal.valueOf(value));
        }
        long rest = Math.abs(value);
        int exponent = 0;
        for (long left = rest; left > 0; left /= 10) {
            exponent++;
        }
        int digits = exponent;
        for (; rest % 10 == 0; rest /= 10) {
            digits--;
        }
        byte[] bytes = new byte[4 + (digits + 1) / 2];
        bytes[0] = NUMBER;
        bytes[1] = (byte) (value < 0 ? NEGATIVE : POSITIVE);
        bytes[2] = (byte) (0x80 + exponent);
        int at = bytes.length - 2;
        if (digits % 2 == 1) {
            bytes[at--] = (byte) (rest % 10 * 10 + 1);
            rest /= 10;
        }
        for (; rest > 0; rest /= 100) {
            bytes[at--] = (byte) (rest % 100 + 1);
        }
        if (value < 0) {
            invert(bytes, 2);
        }
        return bytes;
    }

    static byte[] number(BigDecimal value) {
        if (value.signum() == 0) {
            return new byte[] {NUMBER, ZERO};
        }
        String digits = value.unscaledValue().abs().toString();
        return number(value.signum() < 0, digits, digits.length() - (long) value.scale());
    }

    private static byte[] number(boolean negative, String digits, long exponent) {
        int length = digits.length();
        while (digits.charAt(length - 1) == '0') {
            length--;
        }
        ByteWriter out = new ByteWriter(16 + length / 2);
        out.u8(NUMBER).u8(negative ? NEGATIVE : POSITIVE);
        if (Math.abs(exponent) <= SHORT_EXPONENT_MAX) {
            out.u8((int) (0x80 + exponent));
        } else {
            out.u8(exponent > 0 ? LARGE_EXPONENT : SMALL_EXPONENT).i64(exponent ^ Long.MIN_VALUE);
        }
        for (int i = 0; i < length; i += 2) {
            int second = i + 1 < length ? digits.charAt(i + 1) - '0' : 0;
            out.u8(10 * (digits.charAt(i) - '0') + second + 1);
        }
        byte[] bytes = out.u8(0).toBytes();
        if (negative) {
            invert(bytes, 2);
        }
        return bytes;
    }

    static byte[] text(String value) {
        return text(value, true);
    }

    /** Returns the common prefix of the encodings of all strings that begin with {@code value}. */
    static byte[] textPrefix(String value) {
        return text(value, false);
    }

    private static byte[] text(String value, boolean whole) {
        byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
        int zeros = 0;
        for (byte b : utf8) {
            zeros += b == 0 ? 1 : 0;
        }
        byte[] bytes = new byte[1 + utf8.length + zeros + (whole ? 2 : 0)];
        bytes[0] = TEXT;
        int at = 1;
        for (byte b : utf8) {
            bytes[at++] = b;
            if (b == 0) {
                bytes[at++] = (byte) 0xff;
            }
        }
        if (whole) {
            bytes[at + 1] = 1;
        }
        return bytes;
    }

    /** Returns a copy of an encoded value with all bits inverted, which sorts in descending order. */
    static byte[] inverted(byte[] encoded) {
        byte[] bytes = encoded.clone();
        invert(bytes, 0);
        return bytes;
    }

    static byte[] joined(byte[] a, byte[] b) {
        byte[] both = Arrays.copyOf(a, a.length + b.length);
        System.arraycopy(b, 0, both, a.length, b.length);
        return both;
    }

    private static void invert(byte[] bytes, int from) {
        for (int i = from; i < bytes.length; i++) {
            bytes[i] = (byte) ~bytes[i];
        }
    }

    /**
     * Returns the smallest byte string that is greater than every string with the given prefix, or null if there is
     * none.
     */
    static byte @Nullable [] prefixSuccessor(byte[] prefix) {
        int end = prefix.length;
        while (end > 0 && prefix[end - 1] == (byte) 0xff) {
            end--;
        }
        if (end == 0) {
            return null;
        }
        byte[] successor = Arrays.copyOf(prefix, end);
        successor[end - 1]++;
        return successor;
    }
}
