package io.blockdb.base;

import java.util.HexFormat;

/** Shows keys in messages. */
public final class KeyText {
    /** The longest key that a message shows, in characters. */
    private static final int SHOWN_MAX = 100;

    private KeyText() {}

    /** A key as text in quotes, or in hex if it is not plain text. A long one is shortened. */
    public static String of(byte[] key) {
        String text = Utf8.decode(key);
        if (text != null && text.chars().noneMatch(Character::isISOControl)) {
            return "'" + shortened(text) + "'";
        }
        return "0x" + shortened(HexFormat.of().formatHex(key, 0, Math.min(key.length, SHOWN_MAX)));
    }

    private static String shortened(String text) {
        return text.codePointCount(0, text.length()) <= SHOWN_MAX
                ? text
                : text.substring(0, text.offsetByCodePoints(0, SHOWN_MAX)) + "…";
    }
}
