package io.blockdb.imports.json;

import java.util.ArrayList;
import java.util.List;

/**
 * Describes how a key is made of the fields of a row: one field, or a template such as
 * {@code order/{year}/{id}}. In a template, <code>{{</code> and <code>}}</code> are braces, and <code>{#line}</code> is
 * the number of the line.
 *
 * <p>Threading: immutable.
 */
public final class KeyTemplate {
    private static final String LINE = "#line";

    private static final int LINE_DIGITS = 10;

    /** A part of a key: the value of a field, the line number, or fixed text. */
    public record Part(String text, boolean isField) {
        private static final Part LINE_NUMBER = new Part("", false);

        /** Whether this part is the line number. */
        public boolean isLine() {
            return equals(LINE_NUMBER); // fixed text is never empty
        }
    }

    private final List<Part> parts;

    private KeyTemplate(List<Part> parts) {
        this.parts = List.copyOf(parts);
    }

    /** The key is the field's value. */
    public static KeyTemplate ofField(String field) {
        return new KeyTemplate(List.of(new Part(field, true)));
    }

    /**
     * Parses a template.
     *
     * @param option the name under which the user gave it, for messages
     * @throws InputException if a brace is not closed or not opened, or the template names no field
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

    /** A line number with ten digits, so that keys sort in the order of the lines. */
    public static String lineNumber(long line) {
        String digits = Long.toString(line);
        return "0".repeat(Math.max(0, LINE_DIGITS - digits.length())) + digits;
    }

    /** The parts of the key in order. */
    public List<Part> parts() {
        return parts;
    }
}
