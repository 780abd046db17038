package io.blockdb.db.find;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * A field of JSON values, such as {@code customer.id} or {@code date:time}. If the path passes through an array, each
 * element contributes a value to the field.
 *
 * @param path the names that lead from the top-level object to the field
 * @param as how the field's values are interpreted
 */
record Field(List<String> path, Conversion as) {
    /**
     * The wildcard {@code *}: every string, number and boolean at any depth, read as a string. Only the condition
     * {@code contains} can use it.
     */
    static final Field ANY = new Field(List.of(), Conversion.NO_CASE);

    private static final String PLAIN_SIGNS = "_$@/-";

    /** How the JSON values of a field are interpreted, as selected by a suffix such as {@code :number}. */
    enum Conversion {
        /** Accepts numbers, strings and booleans, without conversion. */
        VALUE(""),
        /** Accepts numbers, and strings that contain a number. */
        NUMBER(":number"),
        /** Accepts strings that are dates or timestamps, such as 2026-06-30 or 2026-06-30T23:59:59Z. */
        TIME(":time"),
        /** Accepts strings, and compares them after {@link Field#foldCase}. Only conditions can use this. */
        NO_CASE(":nocase"),
        /**
         * Tests only whether the field has a value, for the conditions {@code is empty} and {@code is not empty}. Null
         * and the empty string count as missing, and an array counts only through its elements. Any other value is
         * converted to true.
         */
        PRESENCE("");

        private final String suffix;

        Conversion(String suffix) {
            this.suffix = suffix;
        }
    }

    /** Makes an immutable copy of the path. */
    public Field {
        path = List.copyOf(path);
    }

    /**
     * Returns whether a secondary index can contain this field. Case-folded strings are never stored, because case
     * folding differs between Java versions.
     */
    boolean isIndexable() {
        return as != Conversion.NO_CASE && as != Conversion.PRESENCE;
    }

    /**
     * Folds the case of a string, so that strings which differ only in case become equal. It converts one code point at
     * a time, because the JDK's methods can take quadratic time on a whole string.
     */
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

    /**
     * Returns a string in the form in which this field compares it: case-folded for {@code :nocase}, and otherwise
     * unchanged.
     */
    String compared(String text) {
        return as == Conversion.NO_CASE ? foldCase(text) : text;
    }

    static boolean isPlain(int character) {
        return Character.isLetterOrDigit(character) || PLAIN_SIGNS.indexOf(character) >= 0;
    }

    /** Returns the field in query syntax, with quotes around names that need them. */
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
