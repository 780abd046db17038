package io.blockdb.server.http;

import io.blockdb.base.Utf8;
import io.blockdb.server.http.json.HttpProblem;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Decodes percent-encoding (RFC 3986, 2.1) strictly: invalid escapes and invalid UTF-8 are rejected instead of being
 * replaced.
 */
final class PercentDecoder {
    /** The character that decoders substitute for invalid UTF-8. */
    private static final char REPLACEMENT = '\uFFFD';

    private PercentDecoder() {}

    /**
     * Decodes one level of percent-encoding, and returns the result in a new array. The input array is overwritten.
     *
     * @param what the name of the input in error messages
     * @throws HttpProblem if a percent sign is not followed by two hex digits
     */
    static byte[] decoded(String what, byte[] bytes) {
        int length = 0;
        for (int i = 0; i < bytes.length; i++) {
            byte b = bytes[i];
            if (b == '%') {
                int high = i + 2 < bytes.length ? Character.digit(bytes[i + 1], 16) : -1;
                int low = i + 2 < bytes.length ? Character.digit(bytes[i + 2], 16) : -1;
                if (high < 0 || low < 0) {
                    throw HttpProblem.invalid(what + " has a % at byte " + i
                            + " without two hex digits after it: write %25 for a percent sign");
                }
                b = (byte) (high << 4 | low);
                i += 2;
            }
            bytes[length++] = b;
        }
        return Arrays.copyOf(bytes, length);
    }

    /** Decodes UTF-8; throws a {@link HttpProblem} if the bytes are not valid. */
    static String utf8(String what, byte[] bytes) {
        String text = Utf8.decode(bytes);
        if (text == null) {
            throw notText(what);
        }
        return text;
    }

    /**
     * Rejects a path or query string that Javalin would misread. Javalin substitutes U+FFFD for invalid UTF-8, and
     * drops a value that it cannot decode.
     *
     * @param part the path or query as Jetty read it, with U+FFFD in place of invalid UTF-8; null if absent
     * @throws HttpProblem if {@code part} is not percent-encoded UTF-8
     */
    static void check(String what, @Nullable String part) {
        if (part == null) {
            return;
        }
        if (part.indexOf(REPLACEMENT) >= 0) {
            throw notText(what);
        }
        if (part.indexOf('%') >= 0) {
            String unused = utf8(what, decoded(what, part.getBytes(StandardCharsets.UTF_8)));
        }
    }

    private static HttpProblem notText(String what) {
        return HttpProblem.invalid(what + " is not UTF-8: send binary data in base64, with encoding=base64");
    }
}
