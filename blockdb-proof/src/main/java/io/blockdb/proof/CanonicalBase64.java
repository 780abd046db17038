package io.blockdb.proof;

import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** Standard base64 with padding, accepting only the form that the encoder produces (LEDGER.md, section Receipt). */
final class CanonicalBase64 {
    private CanonicalBase64() {}

    /** Returns the decoded bytes, or null if the text is not canonical base64. */
    static byte @Nullable [] decode(String text) {
        if (text.length() % 4 != 0) {
            return null; // The JDK's decoder does not insist on padding.
        }
        byte[] bytes;
        try {
            bytes = Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            return null;
        }
        // The last digit of a final group of one byte has four unused bits, and that of two bytes two. They must be 0.
        boolean canonical = switch (bytes.length % 3) {
            case 1 -> "AQgw".indexOf(text.charAt(text.length() - 3)) >= 0;
            case 2 -> "AEIMQUYcgkosw048".indexOf(text.charAt(text.length() - 2)) >= 0;
            default -> true;
        };
        return canonical ? bytes : null;
    }

    /**
     * Decodes canonical base64.
     *
     * @param what the name of the field, for the error message
     * @throws MalformedException if the text is not canonical base64
     */
    static byte[] decode(String text, String what) throws MalformedException {
        byte[] bytes = decode(text);
        if (bytes == null) {
            throw new MalformedException(what + " is not canonical base64");
        }
        return bytes;
    }

    static String encode(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
