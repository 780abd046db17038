package io.blockdb.text;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A reusable byte buffer for building a row or line of output without intermediate strings. A row therefore allocates
 * no more than its final array.
 *
 * <p>Threading: used by one thread at a time.
 */
public final class OutputLineBuffer {
    private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);

    /** The length of the longest JSON escape for one byte, such as {@code \}{@code u001f}. */
    private static final int ESCAPED_MAX = 6;

    private byte[] array = new byte[1 << 10];
    private int length;

    /**
     * Returns the backing array without copying it. Its first {@link #length()} bytes are the content, until the buffer
     * is next modified.
     */
    public byte[] array() {
        return array;
    }

    public int length() {
        return length;
    }

    /** Returns a copy of the content. */
    public byte[] toBytes() {
        return Arrays.copyOf(array, length);
    }

    public OutputLineBuffer clear() {
        length = 0;
        return this;
    }

    public OutputLineBuffer append(byte b) {
        ensureCapacity(1);
        array[length++] = b;
        return this;
    }

    public OutputLineBuffer append(byte[] bytes) {
        return append(bytes, 0, bytes.length);
    }

    /** Appends {@code bytes[from, to)}. */
    public OutputLineBuffer append(byte[] bytes, int from, int to) {
        ensureCapacity(to - from);
        System.arraycopy(bytes, from, array, length, to - from);
        length += to - from;
        return this;
    }

    /** Appends a string in UTF-8. */
    public OutputLineBuffer append(String text) {
        return append(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Appends the UTF-8 bytes {@code bytes[from, to)}, escaped for use inside a JSON string.
     *
     * @return whether all of the bytes are ASCII. Others are copied unchanged, even if they are not valid UTF-8
     */
    public boolean appendJson(byte[] bytes, int from, int to) {
        ensureCapacity((long) ESCAPED_MAX * (to - from));
        byte[] target = array;
        int at = length;
        int bits = 0;
        for (int i = from; i < to; i++) {
            byte b = bytes[i];
            bits |= b;
            // A negative byte belongs to a multi-byte UTF-8 character, and needs no escape.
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

    private void ensureCapacity(long more) {
        if (length + more > array.length) {
            array = Arrays.copyOf(array, Math.toIntExact(Math.max(2L * array.length, length + more)));
        }
    }
}
