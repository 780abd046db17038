package io.blockdb.db.find;

import io.blockdb.base.ZoneNames;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses the times of logs and exports: unambiguous strings for {@code :timestamp}, and Unix times for
 * {@code :epoch_s} and the other units. A time without a zone is in UTC.
 *
 * <p>Unique indexes and constraints depend on these formats, so they must never change: another format needs another
 * conversion. The JavaScript client has the same formats in {@code find/timestamps.js}.
 */
final class TimestampParser {
    private static final List<String> MONTHS = List.of(
            "january february march april may june july august september october november december".split(" ", -1));

    private static final String WEEKDAY = "(?:(?:Mon|Tues?|Wed(?:nes)?|Thu(?:rs)?|Fri|Sat(?:ur)?|Sun)(?:day)?,? )?";
    private static final String YEAR = "(?<year>\\d{4})";
    private static final String MONTH_NAME = "(?<month>[A-Z]{3,9})";
    private static final String DAY = "(?<day>\\d\\d?)";
    private static final String FRACTION = "(?:[.,](?<fraction>\\d{1,9}))?";
    private static final String HALF = "(?:[ \u202f]?(?<half>[AP]M))?";
    private static final String CLOCK =
            "(?<hour>\\d\\d?):(?<minute>\\d\\d)(?::(?<second>\\d\\d)" + FRACTION + ")?" + HALF;

    /** An offset or an abbreviation. A name after it, as in {@code +0100 CET} or {@code Z[UTC]}, is ignored. */
    private static final String ZONE = "(?: ?(?:(?:(?:GMT|UTC)(?=[+-]\\d\\d:?\\d\\d))?"
            + "(?<offset>[+-]\\d\\d(?::?\\d\\d)?)(?: [A-Z]{3,5})?|(?<zone>Z|[A-Z]{3,5}))"
            + "(?: \\([^()]+\\)|\\[[\\w/+-]+\\])?)?";

    private static final String TIME = "(?:(?:[T:]|,? (?:at |@ )?)" + CLOCK + ZONE + ")?";

    private static final List<Pattern> FORMATS = Stream.of(
                    // 2026-03-01T12:34:56+0000 and 2026/03/01 12:34:56
                    YEAR + "(?<gap>[-/.])(?<month>\\d\\d?)\\k<gap>" + DAY + TIME,
                    // Sun, 01 Mar 2026 12:34:56 GMT and 01/Mar/2026:12:34:56 +0000
                    WEEKDAY + DAY + "(?<gap>[-/ ])" + MONTH_NAME + "\\k<gap>" + YEAR + TIME,
                    // Mar 1, 2026 12:34:56 PM
                    WEEKDAY + MONTH_NAME + "  ?" + DAY + ",? " + YEAR + TIME,
                    // Sun Mar 01 12:34:56 UTC 2026
                    WEEKDAY + MONTH_NAME + "  ?" + DAY + " " + CLOCK + ZONE + " " + YEAR,
                    // Sun Mar 1 12:34:56 2026 +0100
                    WEEKDAY + MONTH_NAME + "  ?" + DAY + " " + CLOCK + " " + YEAR + ZONE,
                    // 20260301T123456Z and 20260301123456.0Z. Digits alone could be a Unix time.
                    YEAR + "(?<month>\\d\\d)(?<day>\\d\\d)(?:T|(?=[\\d.]+Z))"
                            + "(?<hour>\\d\\d)(?<minute>\\d\\d)(?<second>\\d\\d)" + FRACTION + HALF + ZONE)
            .map(format -> Pattern.compile(format, Pattern.CASE_INSENSITIVE))
            .toList();

    /** The JSON dates of .NET and OData. The milliseconds are in UTC, whatever offset follows them. */
    private static final Pattern DOT_NET = Pattern.compile("/Date\\((-?\\d+)(?:[+-]\\d{4})?\\)/");

    /** A decimal number that is short enough to convert quickly. */
    private static final Pattern EPOCH = Pattern.compile("-?\\d{1,30}(?:\\.\\d{1,30})?(?:[eE][+-]?\\d\\d?)?");

    // The starts of the years 0 and 10000, in microseconds. Milliseconds that are read as seconds lie outside.
    private static final BigDecimal EPOCH_FROM = BigDecimal.valueOf(-62_167_219_200_000_000L);
    private static final BigDecimal EPOCH_TO = BigDecimal.valueOf(253_402_300_800_000_000L);

    private TimestampParser() {}

    /** Returns whether a string that {@link #micros} accepts is a date without a time of day. */
    static boolean isDate(String text) {
        Matcher parts = match(text);
        return parts != null && parts.group("hour") == null;
    }

    /**
     * Parses a date or a time, and returns microseconds since the Unix epoch. Whatever {@link FieldTimeParser} accepts
     * has the same meaning here.
     *
     * @throws IllegalArgumentException if the string is neither
     */
    static long micros(String text) {
        Matcher parts = match(text);
        if (parts == null) {
            Matcher dotNet = DOT_NET.matcher(text);
            return dotNet.matches() ? epochMicros(dotNet.group(1), 3) : FieldTimeParser.micros(text);
        }
        try {
            LocalDateTime local = LocalDateTime.of(
                    number(parts, "year"),
                    month(parts.group("month")),
                    number(parts, "day"),
                    hour(parts),
                    number(parts, "minute"),
                    number(parts, "second"));
            String fraction = Objects.requireNonNullElse(parts.group("fraction"), "") + "000000";
            return local.toEpochSecond(offset(parts)) * 1_000_000 + Integer.parseInt(fraction, 0, 6, 10);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException("'" + text + "' is not a time", e);
        }
    }

    /**
     * Converts a Unix time to microseconds, rounding down.
     *
     * @param exponent the length of the unit in microseconds, as a power of ten
     * @throws IllegalArgumentException unless the string is a number that lies in the years 0 to 9999
     */
    static long epochMicros(String text, int exponent) {
        BigDecimal micros = EPOCH.matcher(text).matches() ? new BigDecimal(text).scaleByPowerOfTen(exponent) : null;
        if (micros == null || micros.compareTo(EPOCH_FROM) < 0 || micros.compareTo(EPOCH_TO) >= 0) {
            throw new IllegalArgumentException("'" + text + "' is not a Unix time");
        }
        return micros.setScale(0, RoundingMode.FLOOR).longValueExact();
    }

    private static @Nullable Matcher match(String text) {
        for (Pattern format : FORMATS) {
            Matcher parts = format.matcher(text);
            if (parts.matches()) {
                return parts;
            }
        }
        return null;
    }

    /** Returns the number of a month that is given as digits or as the start of its name, or 0 if there is none. */
    private static int month(String written) {
        if (Character.isDigit(written.charAt(0))) {
            return Integer.parseInt(written);
        }
        String start = written.toLowerCase(Locale.ROOT);
        for (int i = 0; i < MONTHS.size(); i++) {
            if (MONTHS.get(i).startsWith(start)) {
                return i + 1;
            }
        }
        return 0;
    }

    private static int hour(Matcher parts) {
        int hour = number(parts, "hour");
        String half = parts.group("half");
        if (half == null) {
            return hour;
        }
        if (hour < 1 || hour > 12) {
            throw new DateTimeException("there is no hour " + hour + " " + half);
        }
        return hour % 12 + (half.equalsIgnoreCase("PM") ? 12 : 0);
    }

    private static ZoneOffset offset(Matcher parts) {
        String offset = parts.group("offset");
        String zone = Objects.requireNonNullElse(parts.group("zone"), "Z");
        return ZoneOffset.of(offset != null ? offset : zone.equals("z") ? "Z" : ZoneNames.toOffset(zone));
    }

    /** Returns 0 if the part is missing. */
    private static int number(Matcher parts, String name) {
        String digits = parts.group(name);
        return digits == null ? 0 : Integer.parseInt(digits);
    }
}
