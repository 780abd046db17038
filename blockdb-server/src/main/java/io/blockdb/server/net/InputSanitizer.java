package io.blockdb.server.net;

import java.nio.charset.StandardCharsets;

/** Makes client input safe to quote in messages and logs, by truncating it and escaping control characters. */
public final class InputSanitizer {
    private static final int LENGTH_MAX = 200;
    private static final int MESSAGE_LENGTH_MAX = 600;

    private InputSanitizer() {}

    /** Truncates a string to 200 code points, and escapes its control characters and lone surrogates. */
    public static String text(String text) {
        return limited(text, LENGTH_MAX);
    }

    /** Sanitises an error message that may quote client input. The length limit is 600 code points. */
    public static String message(String text) {
        return limited(text, MESSAGE_LENGTH_MAX);
    }

    private static String limited(String text, int lengthMax) {
        StringBuilder shown = new StringBuilder(Math.min(text.length(), lengthMax) + 1);
        text.codePoints().limit(lengthMax).forEach(c -> {
            if (Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE) {
                shown.append("\\u%04x".formatted(c));
            } else {
                shown.appendCodePoint(c);
            }
        });
        return text.codePointCount(0, text.length()) > lengthMax
                ? shown.append('…').toString()
                : shown.toString();
    }

    /** Decodes a key as UTF-8, and sanitises it for a message. */
    public static String key(byte[] key) {
        return text(new String(key, StandardCharsets.UTF_8));
    }
}
