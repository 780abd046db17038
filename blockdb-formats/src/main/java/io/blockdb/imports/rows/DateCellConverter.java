package io.blockdb.imports.rows;

import io.blockdb.base.ZoneNames;
import io.blockdb.text.UsageException;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.Month;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts the cells of a date column to ISO 8601. A time of day after the date is preserved.
 *
 * <p>The user's date format is interpreted here, not by {@link DateTimeFormatter}. That class would read {@code DD},
 * {@code mm} and {@code YYYY} as day of year, minute and week-based year, which users never intend.
 *
 * <p>Immutable.
 */
final class DateCellConverter {
    private static final String CLOCK = "(?:[T:]|,? +)(?<hour>\\d{1,2}):(?<minute>\\d\\d)"
            + "(?::(?<second>\\d\\d)(?:[.,](?<fraction>\\d{1,9}))?)? ?(?<half>[AaPp][Mm])?";
    private static final String ZONE = " ?(?<zone>Z|[A-Z]{3,5}|[-+]\\d\\d(?::?\\d\\d)?)?";
    private static final String TIME = "(?:" + CLOCK + ZONE + ")?";
    private static final String WEEKDAY = "(?i:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]{0,6})";

    private static final Pattern YEAR_FIRST =
            Pattern.compile("(?<year>\\d{4})(?<gap>[-/.])(?<month>\\d{1,2})\\k<gap>(?<day>\\d{1,2})" + TIME);

    /**
     * The date notations that are unambiguous: those that start with a four-digit year, or have a month name and a
     * four-digit year.
     */
    private static final List<Pattern> UNAMBIGUOUS = List.of(
            YEAR_FIRST,
            Pattern.compile("(?<day>\\d{1,2})[- ](?<month>[A-Za-z]{3,9})[- ](?<year>\\d{4})" + TIME),
            Pattern.compile("(?<month>[A-Za-z]{3,9}) (?<day>\\d{1,2}),? (?<year>\\d{4})" + TIME));

    /** Matches the date notations that may be ambiguous, because day and month, or day and year, could be swapped. */
    private static final Pattern POSSIBLY_AMBIGUOUS = Pattern.compile(
            "(?<day>\\d{1,2})(?<gap>[-/. ])(?<month>\\d{1,2}|[A-Za-z]{3,9})\\k<gap>(?<year>\\d{4}|\\d\\d)" + TIME);

    private static final Pattern DIGITS_ONLY = Pattern.compile("\\d{6}|\\d{8}");
    private static final Pattern FORMAT_PART = Pattern.compile("(?i)d+|m+|y+|e+|.");
    private static final Pattern FORMAT_TIME = Pattern.compile("(?i)(?:'T'|[T:]|,? +)h{1,2}:mm.*");

    /** A format whose year follows the time, as in {@code EEE MMM dd HH:mm:ss yyyy}. A zone may follow the year. */
    private static final Pattern FORMAT_YEAR_LAST = Pattern.compile("(?i)[^y]* (?<year>yy|yyyy)(?<zone> [xz]+)?");

    /** The pivot for two-digit years. As in POSIX, 69 to 99 mean 1969 to 1999, and 00 to 68 mean 2000 to 2068. */
    private static final int TWO_DIGIT_YEAR_PIVOT = 69;

    private final @Nullable String format;
    private final List<Pattern> forms;

    /**
     * Creates a converter for a date format. Year-first dates such as 2026-03-04 are accepted whatever the format.
     *
     * @param format such as {@code dd.MM.yyyy}; null to accept only unambiguous dates
     * @throws UsageException if the format does not have a day, a month and a year
     */
    DateCellConverter(@Nullable String format) {
        this.format = format;
        this.forms = format == null ? UNAMBIGUOUS : List.of(compile(format), YEAR_FIRST);
    }

    private static Pattern compile(String format) {
        String date = FORMAT_TIME.matcher(Cells.plain(format)).replaceFirst("").toLowerCase(Locale.ROOT);
        // If the format has parts without a separator between them, day and month need exactly two digits.
        String digits = date.matches(".*(dmm?(?!m)|(?<!m)mm?[dy]|y[dm]|dy).*") ? "\\d\\d" : "\\d{1,2}";
        StringBuilder pattern = new StringBuilder();
        StringBuilder letters = new StringBuilder();
        for (Matcher parts = FORMAT_PART.matcher(date); parts.find(); ) {
            String part = parts.group();
            String group = switch (part) {
                case "d", "dd" -> "(?<day>" + digits + ")";
                case "m", "mm" -> "(?<month>" + digits + ")";
                case "mmm", "mmmm" -> "(?<month>[A-Za-z]{3,9})";
                case "yy", "yyyy" -> "(?<year>\\d{" + part.length() + "})";
                default -> null;
            };
            if (part.matches("e{3,4}")) {
                pattern.append(WEEKDAY);
            } else {
                // C's ctime pads a day of one digit with a second space.
                pattern.append(group != null ? group : part.equals(" ") ? " +" : Pattern.quote(part));
                letters.append(group != null ? part.substring(0, 1) : part.matches("[a-z%]+") ? "?" : "");
            }
        }
        Matcher yearLast = FORMAT_YEAR_LAST.matcher(Cells.plain(format));
        if (!date.contains("y") && yearLast.matches()) {
            String year = " +(?<year>\\d{" + yearLast.group("year").length() + "})";
            pattern.append(CLOCK).append(yearLast.group("zone") == null ? ZONE + year : year + ZONE);
            letters.append('y');
        } else {
            pattern.append(TIME);
        }
        if (!letters.toString().matches("dmy|dym|mdy|myd|ymd|ydm")) {
            throw new UsageException("--date-format " + Cells.shown(format)
                    + ": expected a day (dd), a month (MM or MMM) and a year (yyyy or yy), as in dd.MM.yyyy");
        }
        return Pattern.compile(pattern.toString());
    }

    /** Returns whether a cell looks like a date, with its day, month and year in any supported order. */
    static boolean isDate(String cell) {
        String plain = Cells.plain(cell);
        return POSSIBLY_AMBIGUOUS.matcher(plain).matches()
                || UNAMBIGUOUS.stream().anyMatch(form -> form.matcher(plain).matches());
    }

    /**
     * Converts a cell to a date such as {@code 2026-03-04}, or a time such as {@code 2026-03-04T09:30:00} followed by
     * the cell's UTC offset if it has one.
     *
     * @param cell not empty, and normalised by {@link Cells#plain}
     * @throws UsageException if the cell is not a date
     * @throws AmbiguousCellException if the cell could be either of two dates, or suggests that the format is wrong
     */
    String convert(String cell) {
        for (Pattern form : forms) {
            Matcher parts = form.matcher(cell);
            if (parts.matches()) {
                String date = iso(parts, "day", "month");
                if (date == null && format != null && !form.equals(YEAR_FIRST)) {
                    rejectIfSwapped(cell, parts, format);
                }
                return requireValid(cell, date);
            }
        }
        if (format != null) {
            throw new UsageException("expected a date as " + format + ", found " + Cells.shown(cell));
        }
        Matcher parts = POSSIBLY_AMBIGUOUS.matcher(cell);
        if (parts.matches()) {
            return resolveDayAndMonth(cell, parts);
        }
        if (DIGITS_ONLY.matcher(cell).matches()) {
            throw ambiguousYear(cell, cell.length() == 8 ? "yyyyMMdd" : "yyMMdd");
        }
        throw new UsageException("expected a date such as 2026-03-31, found " + Cells.shown(cell)
                + "; --date-format describes other forms");
    }

    /**
     * Throws an {@link AmbiguousCellException} if a cell that is invalid in the user's format would be valid with day
     * and month swapped. The format may then be wrong, and would silently misread the first twelve days of each month.
     * Formats that start with "dd." are exempt: dates with dots put the day first in every country, so the mistake must
     * be in the cell.
     */
    private static void rejectIfSwapped(String cell, Matcher parts, String format) {
        boolean usual = format.toLowerCase(Locale.ROOT).matches("dd?\\..*");
        if (!usual && parts.group("month").length() <= 2 && iso(parts, "month", "day") != null) {
            throw new AmbiguousCellException(Cells.shown(cell) + " is a date only if day and month of " + option(format)
                    + " are exchanged: correct the option or the cell");
        }
    }

    private static String resolveDayAndMonth(String cell, Matcher parts) {
        String gap = parts.group("gap");
        if (parts.group("year").length() == 2) {
            throw ambiguousYear(
                    cell, String.join(gap, "dd", parts.group("month").length() > 2 ? "MMM" : "MM", "yy"));
        }
        String dayFirst = iso(parts, "day", "month");
        String monthFirst = parts.group("month").length() > 2 ? null : iso(parts, "month", "day");
        if (dayFirst != null && monthFirst != null && !dayFirst.equals(monthFirst)) {
            throw new AmbiguousCellException(Cells.shown(cell) + " is " + dayFirst + " with "
                    + option(String.join(gap, "dd", "MM", "yyyy")) + " and " + monthFirst + " with "
                    + option(String.join(gap, "MM", "dd", "yyyy")) + ": add one of these options");
        }
        return requireValid(cell, dayFirst != null ? dayFirst : monthFirst);
    }

    private static AmbiguousCellException ambiguousYear(String cell, String example) {
        return new AmbiguousCellException(Cells.shown(cell)
                + " does not show which digits are the year: add a format such as " + option(example));
    }

    private static String option(String format) {
        return "--date-format " + (format.contains(" ") ? "'" + format + "'" : format);
    }

    private static String requireValid(String cell, @Nullable String iso) {
        if (iso == null) {
            throw new UsageException("expected a date, found " + Cells.shown(cell) + ", which does not exist");
        }
        return iso;
    }

    /**
     * Returns the matched date and any time in ISO 8601, or null if no such date or time exists. The two names select
     * the capturing groups to read as day and month, so that callers can swap them.
     */
    private static @Nullable String iso(Matcher parts, String dayGroup, String monthGroup) {
        int year = number(parts, "year");
        if (parts.group("year").length() == 2) {
            year += year < TWO_DIGIT_YEAR_PIVOT ? 2000 : 1900;
        }
        try {
            LocalDate date = LocalDate.of(year, month(parts.group(monthGroup)), number(parts, dayGroup));
            return parts.group("hour") == null ? date.toString() : date + "T" + time(parts);
        } catch (DateTimeException e) {
            return null;
        }
    }

    private static Month month(String written) {
        if (Character.isDigit(written.charAt(0))) {
            return Month.of(Integer.parseInt(written));
        }
        for (Month month : Month.values()) {
            if (month.name().startsWith(written.toUpperCase(Locale.ROOT))) {
                return month;
            }
        }
        throw new DateTimeException("no month is called " + written);
    }

    private static String time(Matcher parts) {
        int hour = number(parts, "hour");
        String half = parts.group("half");
        if (half != null) {
            if (hour < 1 || hour > 12) {
                throw new DateTimeException("there is no hour " + hour + " " + half);
            }
            hour = hour % 12 + (half.equalsIgnoreCase("pm") ? 12 : 0);
        }
        LocalTime time = LocalTime.of(hour, number(parts, "minute"), number(parts, "second"));
        String fraction = parts.group("fraction");
        String zone = parts.group("zone");
        return DateTimeFormatter.ISO_LOCAL_TIME.format(time)
                + (fraction == null ? "" : "." + fraction)
                + (zone == null ? "" : offset(zone));
    }

    private static String offset(String zone) {
        String offset = ZoneNames.toOffset(zone);
        if (offset.length() > 1 && Character.isLetter(offset.charAt(0))) {
            throw new UsageException("the time zone " + zone
                    + " is unknown or has several meanings: replace it by its offset, such as -06:00");
        }
        return ZoneOffset.of(offset).getId();
    }

    /** Returns the value of a named capturing group as an integer, or 0 if the group did not match. */
    private static int number(Matcher parts, String name) {
        String digits = parts.group(name);
        return digits == null ? 0 : Integer.parseInt(digits);
    }
}
