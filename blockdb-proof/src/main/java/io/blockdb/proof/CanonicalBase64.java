package io.blockdb.proof;

import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** Standard base64 with padding, accepting only the form that the encoder produces (LEDGER.md, section Receipt). */
final class CanonicalBase64 {
    private CanonicalBase64() {}

    /** Returns the decoded bytes, or null if the text is not canonical base64. */
    static byte @Nullable [] decode(String text) {
        byte[] bytes;
        try {
            bytes = Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            return null;
        }
        // Only a final group of one or two bytes has non-canonical encodings: without padding, or with unused bits set.
        byte[] last = Arrays.copyOfRange(bytes, bytes.length - bytes.length % 3, bytes.length);
        return text.length() == (bytes.length + 2) / 3 * 4 && text.endsWith(encode(last)) ? bytes : null;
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
