package io.blockdb.db.find;

import io.blockdb.base.TimeText;
import io.blockdb.base.ZoneNames;

/** The times of fields and conditions. A date is its beginning, and a time without a zone is in UTC. */
final class FieldTimeParser {
    static final long MICROS_OF_DAY = 86_400_000_000L;

    private static final int DATE_LENGTH = "2026-03-31".length();

    private FieldTimeParser() {}

    /** Whether a text that {@link #micros} reads has no time of the day. */
    static boolean isDate(String text) {
        return text.length() == DATE_LENGTH;
    }

    /** @throws IllegalArgumentException if the text is neither a date nor a time */
    static long micros(String text) {
        if (isDate(text)) {
            return TimeText.parse(text + "T00:00Z");
        }
        int blank = text.lastIndexOf(' ');
        String zone = blank > DATE_LENGTH ? ZoneNames.toOffset(text.substring(blank + 1)) : "";
        boolean apart = zone.equals("Z") || zone.startsWith("+") || zone.startsWith("-");
        String time = (apart ? text.substring(0, blank) + zone : text).replace(' ', 'T');
        boolean hasZone = time.endsWith("Z")
                || time.endsWith("z")
                || Math.max(time.lastIndexOf('+'), time.lastIndexOf('-')) > DATE_LENGTH;
        return TimeText.parse(hasZone ? time : time + "Z");
    }
}
