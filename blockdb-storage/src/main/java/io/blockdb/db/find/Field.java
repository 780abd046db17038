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
        /** Accepts what {@link #TIME} accepts, and the other strings that {@link TimestampParser} describes. */
        TIMESTAMP(":timestamp"),
        /** Accepts Unix times in seconds, as numbers or strings. The next three accept smaller units. */
        EPOCH_SECONDS(":epoch_s"),
        EPOCH_MILLIS(":epoch_ms"),
        EPOCH_MICROS(":epoch_us"),
        EPOCH_NANOS(":epoch_ns"),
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

        /**
         * Returns the conversion with the longest suffix that begins at an index of a string, ignoring case, or
         * {@link #VALUE} if there is none. It is never {@link #NO_CASE}, which only conditions accept.
         */
        static Conversion at(String text, int index) {
            Conversion longest = VALUE;
            for (Conversion each : values()) {
                if (each != NO_CASE
                        && each.suffix.length() > longest.suffix.length()
                        && text.regionMatches(true, index, each.suffix, 0, each.suffix.length())) {
                    longest = each;
                }
            }
            return longest;
        }

        String suffix() {
            return suffix;
        }

        boolean isEpoch() {
            return this == EPOCH_SECONDS || this == EPOCH_MILLIS || this == EPOCH_MICROS || this == EPOCH_NANOS;
        }

        /** Returns whether this is a time conversion other than {@link #TIME}. */
        boolean isExtendedTime() {
            return this == TIMESTAMP || isEpoch();
        }

        boolean isTime() {
            return this == TIME || isExtendedTime();
        }

        /**
         * Converts the text of a stored value to microseconds since the Unix epoch.
         *
         * @throws IllegalArgumentException if this conversion does not read the text as a time
         */
        long micros(String text) {
            return switch (this) {
                case TIME -> FieldTimeParser.micros(text);
                case TIMESTAMP -> TimestampParser.micros(text);
                case EPOCH_SECONDS -> TimestampParser.epochMicros(text, 6);
                case EPOCH_MILLIS -> TimestampParser.epochMicros(text, 3);
                case EPOCH_MICROS -> TimestampParser.epochMicros(text, 0);
                case EPOCH_NANOS -> TimestampParser.epochMicros(text, -3);
                case VALUE, NUMBER, NO_CASE, PRESENCE -> throw new IllegalArgumentException(this + " reads no times");
            };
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
