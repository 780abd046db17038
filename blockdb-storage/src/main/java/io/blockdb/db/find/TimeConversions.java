package io.blockdb.db.find;

import io.blockdb.base.TimeText;
import io.blockdb.db.find.Field.Conversion;
import java.util.Optional;

/** Answers questions about the conversions that read times, such as {@code :timestamp} and {@code :epoch_ms}. */
public final class TimeConversions {
    /** The lowest feature version that supports a definition which {@link #needsLevel}. */
    public static final int LEVEL = 12;

    // A number is a plausible Unix time in this period, which is short enough to leave only one unit.
    private static final long PLAUSIBLE_FROM = TimeText.parse("1980-01-01T00:00Z");
    private static final long PLAUSIBLE_TO = TimeText.parse("2200-01-01T00:00Z");

    /**
     * A conversion that reads a value.
     *
     * @param suffix such as {@code :epoch_ms}
     * @param micros the time that it reads, in microseconds since the Unix epoch
     */
    public record Suggestion(String suffix, long micros) {}

    private TimeConversions() {}

    /**
     * Returns whether a constraint or the fields of an index name {@code :timestamp} or a unit of Unix time outside
     * quotes. The text is scanned instead of parsed, because replicas accept a constraint without parsing it.
     */
    public static boolean needsLevel(String definition) {
        char quote = 0;
        for (int i = 0; i < definition.length(); i++) {
            char each = definition.charAt(i);
            if (quote != 0) {
                quote = each == quote ? 0 : quote;
            } else if (each == '\'' || each == '"') {
                quote = each;
            } else if (each == ':' && Conversion.at(definition, i).isExtendedTime()) {
                return true;
            }
        }
        return false;
    }

    /** Returns a field in query syntax without its time conversion, or empty if it has no such conversion. */
    public static Optional<String> pathOf(String field) {
        int colon = field.lastIndexOf(':');
        return colon > 0 && !field.endsWith("\"") && Conversion.at(field, colon).isTime()
                ? Optional.of(field.substring(0, colon))
                : Optional.empty();
    }

    /** Returns the conversion that reads a string or a number as a plausible time, if there is one. */
    public static Optional<Suggestion> suggest(String value) {
        for (Conversion conversion : Conversion.values()) {
            if (conversion.isExtendedTime() && reads(conversion, value)) {
                return Optional.of(new Suggestion(conversion.suffix(), conversion.micros(value)));
            }
        }
        return Optional.empty();
    }

    private static boolean reads(Conversion conversion, String value) {
        try {
            long micros = conversion.micros(value);
            return conversion == Conversion.TIMESTAMP || (PLAUSIBLE_FROM <= micros && micros < PLAUSIBLE_TO);
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
