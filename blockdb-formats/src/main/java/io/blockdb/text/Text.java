package io.blockdb.text;

import io.blockdb.base.Utf8;
import java.util.HexFormat;

/** Shows bytes and texts to people. */
public final class Text {
    private Text() {}

    /** Formats bytes for people: as text, or as {@code 0x} and hex digits if they are not UTF-8. */
    public static String shown(byte[] bytes) {
        String text = Utf8.decode(bytes);
        return text == null ? "0x" + HexFormat.of().formatHex(bytes) : printable(text);
    }

    /** Makes a text safe to print on one line of a terminal: control characters are escaped as in C. */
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
     * Whether a character is a control character, a mark that changes the direction of the text, or a line separator.
     */
    private static boolean unprintable(char c) {
        return Character.isISOControl(c)
                || (c >= '\u200e' && c <= '\u200f')
                || (c >= '\u2028' && c <= '\u202e')
                || (c >= '\u2066' && c <= '\u2069');
    }
}
