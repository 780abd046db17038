package io.blockdb.text;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A buffer that builds a row or a line of output as bytes, without creating strings. It is reused, so that a row costs
 * no more than its final array.
 *
 * <p>Threading: one thread at a time.
 */
public final class OutputLineBuffer {
    private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);

    /** The longest escape of one byte in JSON: {@code \}{@code u001f}. */
    private static final int ESCAPED_MAX = 6;

    private byte[] array = new byte[1 << 10];
    private int length;

    /** The bytes so far are {@code array[0, length)}, until the next call. */
    public byte[] array() {
        return array;
    }

    public int length() {
        return length;
    }

    /** A copy of the bytes so far. */
    public byte[] toBytes() {
        return Arrays.copyOf(array, length);
    }

    public OutputLineBuffer clear() {
        length = 0;
        return this;
    }

    public OutputLineBuffer append(byte b) {
        room(1);
        array[length++] = b;
        return this;
    }

    public OutputLineBuffer append(byte[] bytes) {
        return append(bytes, 0, bytes.length);
    }

    /** Appends {@code bytes[from, to)}. */
    public OutputLineBuffer append(byte[] bytes, int from, int to) {
        room(to - from);
        System.arraycopy(bytes, from, array, length, to - from);
        length += to - from;
        return this;
    }

    /** Appends the UTF-8 of a text. */
    public OutputLineBuffer append(String text) {
        return append(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Appends {@code bytes[from, to)}, which are UTF-8, escaped for a string of JSON.
     *
     * @return whether all of them are ASCII; other bytes are copied as they are, even if they are not valid UTF-8
     */
    public boolean appendJson(byte[] bytes, int from, int to) {
        room((long) ESCAPED_MAX * (to - from));
        byte[] target = array;
        int at = length;
        int bits = 0;
        for (int i = from; i < to; i++) {
            byte b = bytes[i];
            bits |= b;
            // Negative: part of a longer character.
            if ((b >= ' ' || b < 0) && b != '"' && b != '\\') {
                target[at++] = b;
            } else {
                at = escape(b, target, at);
            }
        }
        length = at;
        return bits >= 0;
    }

    private static int escape(byte b, byte[] target, int start) {
        int at = start;
        target[at++] = '\\';
        switch (b) {
            case '"', '\\' -> target[at++] = b;
            case '\n' -> target[at++] = 'n';
            case '\r' -> target[at++] = 'r';
            case '\t' -> target[at++] = 't';
            default -> {
                target[at++] = 'u';
                target[at++] = '0';
                target[at++] = '0';
                target[at++] = HEX[b >> 4];
                target[at++] = HEX[b & 15];
            }
        }
        return at;
    }

    private void room(long more) {
        if (length + more > array.length) {
            array = Arrays.copyOf(array, Math.toIntExact(Math.max(2L * array.length, length + more)));
        }
    }
}
