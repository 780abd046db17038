package io.blockdb.input;

/** Checks whether bytes are UTF-8 (RFC 3629), without decoding them. */
public final class Utf8 {
    private Utf8() {}

    /** Whether {@code bytes[from, to)} are valid UTF-8. */
    public static boolean isValid(byte[] bytes, int from, int to) {
        return invalidAt(bytes, from, to) < 0;
    }

    /** The index of the first byte in {@code bytes[from, to)} that is not valid UTF-8, or -1 if all are valid. */
    public static int invalidAt(byte[] bytes, int from, int to) {
        int i = from;
        while (i < to) {
            int b = bytes[i];
            if (b >= 0) {
                i++;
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

    /** The length of the multi-byte character that begins here, or 0 if there is none. */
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
     * The number of characters (code points) in {@code bytes[from, to)}, which are valid UTF-8: all bytes count except
     * those that continue a character.
     */
    public static int characters(byte[] bytes, int from, int to) {
        int count = 0;
        for (int i = from; i < to; i++) {
            count += (bytes[i] & 0xc0) == 0x80 ? 0 : 1;
        }
        return count;
    }
}
