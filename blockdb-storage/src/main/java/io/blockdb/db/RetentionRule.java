package io.blockdb.db;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A table's retention policy: how long values must be kept, and when they are erased automatically. A value's age is
 * measured from the timestamp of its block.
 *
 * @param keep the minimum retention period, during which a value cannot be erased; zero for none
 * @param eraseAfter the age at which a value is erased in the background; zero for never
 */
public record RetentionRule(Duration keep, Duration eraseAfter) {
    /** The rule of a table without retention settings: no minimum period, and no automatic erasure. */
    public static final RetentionRule NONE = new RetentionRule(Duration.ZERO, Duration.ZERO);

    private static final Pattern PERIOD = Pattern.compile("([1-9][0-9]{0,10})([shdy])");
    private static final String OFF = "off";
    private static final long HOUR = 3600;
    private static final long DAY = 24 * HOUR;
    private static final long YEARS_MAX = 1000;

    /**
     * Validates the periods.
     *
     * @throws IllegalArgumentException if a period is negative, is not a whole number of seconds or exceeds 1,000
     *     years, or if {@code eraseAfter} is non-zero and shorter than {@code keep}
     */
    public RetentionRule {
        long kept = seconds(keep);
        long erased = seconds(eraseAfter);
        if (erased != 0 && erased < kept) {
            throw new IllegalArgumentException(
                    "values cannot be erased after " + text(eraseAfter) + " if they must be kept for " + text(keep));
        }
    }

    /**
     * Converts years to days, at 365.25 days per year. The result is rounded up, so that it is never shorter than that
     * many calendar years.
     */
    private static long daysOf(long years) {
        return (years * 1461 + 3) / 4;
    }

    static long seconds(Duration period) {
        if (period.isNegative() || period.toNanosPart() != 0 || period.toSeconds() > daysOf(YEARS_MAX) * DAY) {
            throw new IllegalArgumentException(
                    "a period is a whole number of seconds, and at most " + YEARS_MAX + " years");
        }
        return period.toSeconds();
    }

    /**
     * Parses a period such as {@code 10y}, {@code 90d}, {@code 12h} or {@code 30s}; {@code off} gives zero. A year has
     * 365.25 days, and the total is rounded up to whole days. The suffix {@code m} is not accepted, because it could
     * mean minutes or months.
     *
     * @throws IllegalArgumentException if the string is not a period, or the period exceeds 1,000 years
     */
    public static Duration period(String text) {
        if (text.equals(OFF)) {
            return Duration.ZERO;
        }
        Matcher parts = PERIOD.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("expected a period in years, days, hours or seconds, such as 10y, 90d,"
                    + " 12h or 30s, or off; found '" + text + "'");
        }
        long number = Long.parseLong(parts.group(1));
        Duration period = switch (parts.group(2)) {
            case "y" -> Duration.ofDays(daysOf(number));
            case "d" -> Duration.ofDays(number);
            case "h" -> Duration.ofHours(number);
            default -> Duration.ofSeconds(number);
        };
        return Duration.ofSeconds(seconds(period));
    }

    /**
     * Formats a period in the syntax that {@link #period} parses, using the largest unit that represents it exactly.
     */
    public static String text(Duration period) {
        long seconds = period.toSeconds();
        if (seconds % DAY != 0) {
            return seconds % HOUR == 0 ? seconds / HOUR + "h" : seconds + "s";
        }
        long days = seconds / DAY;
        long years = days * 4 / 1461;
        return days == 0 ? OFF : daysOf(years) == days ? years + "y" : days + "d";
    }
}
