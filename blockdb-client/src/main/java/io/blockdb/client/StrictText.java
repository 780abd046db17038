package io.blockdb.client;

import io.blockdb.base.Utf8;

/** Converts text to UTF-8 and back. Invalid input is an error, not replaced by another character. */
final class StrictText {
    private StrictText() {}

    /**
     * Encodes text as UTF-8.
     *
     * @throws IllegalArgumentException if it has a lone surrogate, which UTF-8 cannot express
     */
    static byte[] utf8(String text) {
        byte[] bytes = Utf8.encode(text);
        if (bytes == null) {
            throw new IllegalArgumentException("the text is not valid Unicode: it has a lone surrogate");
        }
        return bytes;
    }

    /**
     * Decodes UTF-8.
     *
     * @throws IllegalStateException if they are not UTF-8
     */
    static String text(byte[] utf8, String what) {
        String text = Utf8.decode(utf8);
        if (text == null) {
            throw new IllegalStateException(what + " is not UTF-8; use its bytes instead");
        }
        return text;
    }
}
