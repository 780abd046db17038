package io.blockdb.text;

import io.blockdb.base.Utf8;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** How an argument or a line of input represents bytes. */
public enum Encoding {
    /** UTF-8. */
    TEXT,
    /** Standard base64 with padding. */
    BASE64,
    /** Two hex digits for each byte. */
    HEX;

    /**
     * Returns the bytes that a text represents.
     *
     * @param what the name of the decoded text, for the message
     * @throws UsageException if the text is not valid in this encoding
     */
    public byte[] decode(String what, String written) {
        byte[] bytes = switch (this) {
            case TEXT -> Utf8.encode(written);
            case BASE64 -> canonicalBase64(written);
            case HEX -> hex(written);
        };
        if (bytes == null) {
            throw new UsageException(
                    switch (this) {
                        case TEXT -> what + " is not valid Unicode: it has a lone surrogate";
                        case BASE64 -> what + " is not valid base64 (standard alphabet, with padding)";
                        case HEX -> what + " is not valid hex (two digits 0-9, a-f for each byte)";
                    });
        }
        return bytes;
    }

    /** The name in commands, in lower case. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Decodes base64. Returns null if the text is not valid, or not what an encoder would write. */
    public static byte @Nullable [] canonicalBase64(String written) {
        try {
            byte[] bytes = Base64.getDecoder().decode(written);
            return Base64.getEncoder().encodeToString(bytes).equals(written) ? bytes : null;
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static byte @Nullable [] hex(String written) {
        try {
            return HexFormat.of().parseHex(written);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }
}
