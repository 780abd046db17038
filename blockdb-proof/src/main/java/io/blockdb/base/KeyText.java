package io.blockdb.base;

import java.util.HexFormat;

/** Formats binary keys for messages. */
public final class KeyText {
    /** The maximum number of a key's characters or hex digits that a message shows. */
    private static final int SHOWN_MAX = 100;

    private KeyText() {}

    /**
     * Returns a key as quoted text if it is valid UTF-8 without control characters, and otherwise in hex with the
     * prefix {@code 0x}. The output is truncated after 100 characters or hex digits.
     */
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
