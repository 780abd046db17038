package io.blockdb.base;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Shows keys in messages. */
public final class KeyText {
    /** The longest key that a message shows, in characters. */
    private static final int SHOWN_MAX = 100;

    private KeyText() {}

    /** A key as text in quotes, or in hex if it is not plain text. A long one is shortened. */
    public static String of(byte[] key) {
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(key))
                    .toString();
            if (text.chars().noneMatch(Character::isISOControl)) {
                return "'" + shortened(text) + "'";
            }
        } catch (CharacterCodingException e) {
            // Shown in hex.
        }
        return "0x" + shortened(HexFormat.of().formatHex(key, 0, Math.min(key.length, SHOWN_MAX)));
    }

    private static String shortened(String text) {
        return text.codePointCount(0, text.length()) <= SHOWN_MAX
                ? text
                : text.substring(0, text.offsetByCodePoints(0, SHOWN_MAX)) + "…";
    }
}
