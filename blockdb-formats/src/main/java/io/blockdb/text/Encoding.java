package io.blockdb.text;

import io.blockdb.base.Utf8;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The encodings in which a command-line argument or a line of input can represent bytes. */
public enum Encoding {
    /** Plain text, whose UTF-8 encoding is the bytes. */
    TEXT,
    /** Standard base64 with padding. */
    BASE64,
    /** Two hex digits for each byte. */
    HEX;

    /**
     * Decodes {@code written} to bytes.
     *
     * @param what the name of the argument or field, for the error message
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

    /** Returns the lower-case name, as it is written on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Decodes base64 strictly. Returns null if the text is invalid, or differs from the canonical encoding of its
     * bytes.
     */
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
