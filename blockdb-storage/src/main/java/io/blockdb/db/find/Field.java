package io.blockdb.db.find;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * A field of JSON values, such as {@code customer.id} or {@code date:time}. Every element of an array on the way is a
 * value of the field.
 *
 * @param path the names that lead to it
 * @param as how its value is read
 */
record Field(List<String> path, Conversion as) {
    /** Every text, number, true and false at any depth, as a text. Only for the condition {@code contains}. */
    static final Field ANY = new Field(List.of(), Conversion.NO_CASE);

    private static final String PLAIN_SIGNS = "_$@/-";

    /** How the value of a field is read. */
    enum Conversion {
        /** Numbers, texts, true and false, as they are. */
        VALUE(""),
        /** Numbers, and texts that are numbers. */
        NUMBER(":number"),
        /** Texts that are dates or times, such as 2026-06-30 or 2026-06-30T23:59:59Z. */
        TIME(":time"),
        /** Texts, as {@link Field#foldCase} changes them. Only for conditions. */
        NO_CASE(":nocase"),
        /** True for anything but null and the empty text. Only for the condition {@code is empty}. */
        PRESENCE("");

        private final String suffix;

        Conversion(String suffix) {
            this.suffix = suffix;
        }
    }

    /** Copies the path. */
    public Field {
        path = List.copyOf(path);
    }

    /** Whether an index can have this field. Versions of Java know different letters, so no file has folded texts. */
    boolean isIndexable() {
        return as != Conversion.NO_CASE && as != Conversion.PRESENCE;
    }

    /** The same text for all that differ only in case. On a whole text, the JDK's methods can take quadratic time. */
    static String foldCase(String text) {
        StringBuilder folded = new StringBuilder(text.length());
        text.codePoints().forEach(each -> {
            if (each < 0x80) {
                folded.append(Character.toUpperCase((char) each));
            } else {
                folded.append(Character.toString(each).toLowerCase(Locale.ROOT).toUpperCase(Locale.ROOT));
            }
        });
        return folded.toString();
    }

    /** A text in the form in which this field compares it. */
    String compared(String text) {
        return as == Conversion.NO_CASE ? foldCase(text) : text;
    }

    static boolean isPlain(int character) {
        return Character.isLetterOrDigit(character) || PLAIN_SIGNS.indexOf(character) >= 0;
    }

    /** The field as it is written. */
    @Override
    public String toString() {
        if (path.isEmpty()) {
            return "*";
        }
        return path.stream()
                        .map(name -> !name.isEmpty() && name.codePoints().allMatch(Field::isPlain)
                                ? name
                                : '"' + name.replace("\"", "\"\"") + '"')
                        .collect(Collectors.joining("."))
                + as.suffix;
    }
}
