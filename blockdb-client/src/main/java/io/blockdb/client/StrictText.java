package io.blockdb.client;

import io.blockdb.base.Utf8;

/** Converts strings to UTF-8 and back. Invalid input causes an exception instead of a replacement character. */
final class StrictText {
    private StrictText() {}

    /**
     * Encodes a string as UTF-8.
     *
     * @throws IllegalArgumentException if the string has a lone surrogate, which UTF-8 cannot represent
     */
    static byte[] utf8(String text) {
        byte[] bytes = Utf8.encode(text);
        if (bytes == null) {
            throw new IllegalArgumentException("the text is not valid Unicode: it has a lone surrogate");
        }
        return bytes;
    }

    /**
     * Decodes UTF-8 bytes to a string.
     *
     * @param what names the bytes in the exception's message
     * @throws IllegalStateException if the bytes are not valid UTF-8
     */
    static String text(byte[] utf8, String what) {
        String text = Utf8.decode(utf8);
        if (text == null) {
            throw new IllegalStateException(what + " is not UTF-8; use its bytes instead");
        }
        return text;
    }
}
