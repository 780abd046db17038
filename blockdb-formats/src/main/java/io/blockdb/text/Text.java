package io.blockdb.text;

import io.blockdb.base.Utf8;
import java.util.HexFormat;

/** Makes bytes and strings safe to display on a terminal. */
public final class Text {
    private Text() {}

    /** Formats bytes for display: as escaped text if they are valid UTF-8, otherwise as {@code 0x} and hex digits. */
    public static String shown(byte[] bytes) {
        String text = Utf8.decode(bytes);
        return text == null ? "0x" + HexFormat.of().formatHex(bytes) : printable(text);
    }

    /** Escapes control characters as in C, so that the string is safe to print on one line of a terminal. */
    public static String printable(String text) {
        int first = 0;
        while (first < text.length() && !unprintable(text.charAt(first))) {
            first++;
        }
        if (first == text.length()) {
            return text;
        }
        StringBuilder escaped = new StringBuilder(text.length() + 16).append(text, 0, first);
        for (int i = first; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '\n' -> escaped.append("\\n");
                case '\r' -> escaped.append("\\r");
                case '\t' -> escaped.append("\\t");
                default -> {
                    if (unprintable(c)) {
                        escaped.append(String.format("\\u%04x", (int) c));
                    } else {
                        escaped.append(c);
                    }
                }
            }
        }
        return escaped.toString();
    }

    /**
     * Returns whether a character is a control character, a bidirectional formatting mark, or a line or paragraph
     * separator.
     */
    private static boolean unprintable(char c) {
        return Character.isISOControl(c)
                || (c >= '\u200e' && c <= '\u200f')
                || (c >= '\u2028' && c <= '\u202e')
                || (c >= '\u2066' && c <= '\u2069');
    }
}
