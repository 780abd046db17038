package io.blockdb.base;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Validates, decodes and encodes UTF-8 (RFC 3629) strictly. Unlike in the JDK's string methods, invalid input is never
 * replaced by U+FFFD or a question mark.
 *
 * @hidden
 */
@Internal
public final class Utf8 {
    private static final char REPLACEMENT = 0xfffd;

    /** The bits that are 0 in eight bytes of ASCII. */
    private static final long HIGH_BITS = 0x8080_8080_8080_8080L;

    /** Creates its handle at the first validation, so that programs that only decode or encode start faster. */
    private static final class Words {
        static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    }

    private Utf8() {}

    /** Decodes UTF-8. Returns null if the bytes are not valid UTF-8. */
    public static @Nullable String decode(byte[] bytes) {
        return decode(bytes, 0, bytes.length);
    }

    /** Decodes {@code bytes[offset, offset + length)}. Returns null if they are not valid UTF-8. */
    public static @Nullable String decode(byte[] bytes, int offset, int length) {
        String text = new String(bytes, offset, length, StandardCharsets.UTF_8);
        // The JDK's decoder is faster, and replaces invalid input with U+FFFD. Validate only if that character occurs.
        return text.indexOf(REPLACEMENT) < 0 || isValid(bytes, offset, offset + length) ? text : null;
    }

    /** Encodes a string as UTF-8. Returns null if it contains a lone surrogate. */
    public static byte @Nullable [] encode(String text) {
        if (!hasSurrogates(text)) {
            return text.getBytes(StandardCharsets.UTF_8);
        }
        try {
            ByteBuffer encoded = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
            byte[] bytes = new byte[encoded.remaining()];
            encoded.get(bytes);
            return bytes;
        } catch (CharacterCodingException e) {
            return null;
        }
    }

    private static boolean hasSurrogates(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether {@code bytes[from, to)} is valid UTF-8. */
    public static boolean isValid(byte[] bytes, int from, int to) {
        return invalidAt(bytes, from, to) < 0;
    }

    /**
     * Returns the index at which the first invalid UTF-8 sequence in {@code bytes[from, to)} begins, or -1 if the range
     * is valid.
     */
    public static int invalidAt(byte[] bytes, int from, int to) {
        int i = from;
        while (i < to) {
            int b = bytes[i];
            if (b >= 0) {
                i++;
                while (to - i >= Long.BYTES && ((long) Words.LONG.get(bytes, i) & HIGH_BITS) == 0) {
                    i += Long.BYTES;
                }
                continue;
            }
            int length = lengthAt(bytes, i, to);
            if (length == 0) {
                return i;
            }
            i += length;
        }
        return -1;
    }

    /**
     * Returns the length of the multi-byte UTF-8 sequence at index {@code at}, or 0 if it is invalid or extends beyond
     * {@code to}.
     */
    private static int lengthAt(byte[] bytes, int at, int to) {
        int first = bytes[at] & 0xff;
        int length = first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : first < 0xf5 ? 4 : 0;
        if (length == 0 || at + length > to) {
            return 0;
        }
        int second = bytes[at + 1] & 0xff;
        // The second byte reveals overlong forms, surrogates and characters above U+10FFFF, which are all invalid.
        int lowest = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
        int highest = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
        if (second < lowest || second > highest) {
            return 0;
        }
        for (int i = at + 2; i < at + length; i++) {
            if ((bytes[i] & 0xc0) != 0x80) {
                return 0;
            }
        }
        return length;
    }

    /**
     * Returns the number of code points in {@code bytes[from, to)}, which must be valid UTF-8. It counts all bytes
     * except continuation bytes.
     */
    public static int characters(byte[] bytes, int from, int to) {
        int count = 0;
        for (int i = from; i < to; i++) {
            count += (bytes[i] & 0xc0) == 0x80 ? 0 : 1;
        }
        return count;
    }
}
