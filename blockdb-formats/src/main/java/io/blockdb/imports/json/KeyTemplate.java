package io.blockdb.imports.json;

import java.util.ArrayList;
import java.util.List;

/**
 * Describes how a record's key is built from the fields of a row: from one field, or from a template such as {@code
 * order/{year}/{id}}. In a template, <code>{{</code> and <code>}}</code> are literal braces, and <code>{#line}</code>
 * is the row's line number.
 *
 * <p>Immutable.
 */
public final class KeyTemplate {
    private static final String LINE = "#line";

    private static final int LINE_DIGITS = 10;

    /**
     * One segment of a template: a field reference, the line number, or literal text.
     *
     * @param text the field's name or the literal text; empty for the line number
     */
    public record Part(String text, boolean isField) {
        private static final Part LINE_NUMBER = new Part("", false);

        /** Returns whether this segment stands for the line number. */
        public boolean isLine() {
            return equals(LINE_NUMBER); // unambiguous, because literal text is never empty
        }
    }

    private final List<Part> parts;

    private KeyTemplate(List<Part> parts) {
        this.parts = List.copyOf(parts);
    }

    /** Returns a template whose key is the value of a single field. */
    public static KeyTemplate ofField(String field) {
        return new KeyTemplate(List.of(new Part(field, true)));
    }

    /**
     * Parses a template such as {@code order/{year}/{id}}.
     *
     * @param option the name of the option that supplied the template, for error messages
     * @throws InputException if the braces are unbalanced, or the template has no placeholder
     */
    public static KeyTemplate parse(String option, String template) {
        List<Part> parts = new ArrayList<>();
        StringBuilder literal = new StringBuilder();
        int fields = 0;
        for (int i = 0; i < template.length(); i++) {
            char c = template.charAt(i);
            boolean doubled = i + 1 < template.length() && template.charAt(i + 1) == c;
            if ((c == '{' || c == '}') && doubled) {
                literal.append(c);
                i++;
            } else if (c == '{') {
                int close = template.indexOf('}', i);
                if (close < 0) {
                    throw unbalanced(option, i, "{ is not closed by }");
                }
                flush(literal, parts);
                String name = template.substring(i + 1, close);
                parts.add(name.equals(LINE) ? Part.LINE_NUMBER : new Part(name, true));
                fields++;
                i = close;
            } else if (c == '}') {
                throw unbalanced(option, i, "} has no { before it; write }} for a brace");
            } else {
                literal.append(c);
            }
        }
        flush(literal, parts);
        if (fields == 0) {
            throw new InputException(option + " names no field; an example is 'order/{year}/{id}'");
        }
        return new KeyTemplate(parts);
    }

    private static InputException unbalanced(String option, int index, String what) {
        return new InputException(option + ", column " + (index + 1) + ": " + what);
    }

    private static void flush(StringBuilder literal, List<Part> parts) {
        if (literal.length() > 0) {
            parts.add(new Part(literal.toString(), false));
            literal.setLength(0);
        }
    }

    /** Formats a line number with leading zeros to ten digits, so that keys sort in line order. */
    public static String lineNumber(long line) {
        String digits = Long.toString(line);
        return "0".repeat(Math.max(0, LINE_DIGITS - digits.length())) + digits;
    }

    /** Returns the template's segments, in order. */
    public List<Part> parts() {
        return parts;
    }
}
