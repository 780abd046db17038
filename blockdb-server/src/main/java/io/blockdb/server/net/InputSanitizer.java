package io.blockdb.server.net;

import java.nio.charset.StandardCharsets;

/** Formats input from clients for messages: limited in length, without control characters. */
public final class InputSanitizer {
    private static final int LENGTH_MAX = 200;
    private static final int MESSAGE_LENGTH_MAX = 600;

    private InputSanitizer() {}

    /** Formats a text. */
    public static String text(String text) {
        return limited(text, LENGTH_MAX);
    }

    /** Formats a message of the engine, which may quote input. */
    public static String message(String text) {
        return limited(text, MESSAGE_LENGTH_MAX);
    }

    private static String limited(String text, int most) {
        StringBuilder shown = new StringBuilder(Math.min(text.length(), most) + 1);
        text.codePoints().limit(most).forEach(c -> {
            if (Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE) {
                shown.append("\\u%04x".formatted(c));
            } else {
                shown.appendCodePoint(c);
            }
        });
        return text.codePointCount(0, text.length()) > most ? shown.append('…').toString() : shown.toString();
    }

    /** Formats a key. */
    public static String key(byte[] key) {
        return text(new String(key, StandardCharsets.UTF_8));
    }
}
