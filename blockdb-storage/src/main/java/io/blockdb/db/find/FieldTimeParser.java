package io.blockdb.db.find;

import io.blockdb.base.TimeText;
import io.blockdb.base.ZoneNames;

/**
 * Parses the dates and times in JSON fields and query conditions. A date means midnight at its start, and a time
 * without a zone is in UTC.
 */
final class FieldTimeParser {
    static final long MICROS_OF_DAY = 86_400_000_000L;

    private static final int DATE_LENGTH = "2026-03-31".length();

    private FieldTimeParser() {}

    /** Returns whether a string that {@link #micros} accepts is a date without a time of day. */
    static boolean isDate(String text) {
        return text.length() == DATE_LENGTH;
    }

    /**
     * Parses a date or a time, and returns microseconds since the Unix epoch.
     *
     * @throws IllegalArgumentException if the string is neither
     */
    static long micros(String text) {
        if (isDate(text)) {
            return TimeText.parse(text + "T00:00Z");
        }
        int blank = text.lastIndexOf(' ');
        String zone = blank > DATE_LENGTH ? ZoneNames.toOffset(text.substring(blank + 1)) : "";
        boolean hasSeparateZone = zone.equals("Z") || zone.startsWith("+") || zone.startsWith("-");
        String time = (hasSeparateZone ? text.substring(0, blank) + zone : text).replace(' ', 'T');
        boolean hasZone = time.endsWith("Z")
                || time.endsWith("z")
                || Math.max(time.lastIndexOf('+'), time.lastIndexOf('-')) > DATE_LENGTH;
        return TimeText.parse(hasZone ? time : time + "Z");
    }
}
