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
 * Converts dates to ISO 8601. A time of day after the date is kept.
 *
 * <p>It does not hand the user's format to {@link DateTimeFormatter}. There, {@code DD}, {@code mm} and {@code YYYY}
 * are the day of the year, the minute and the year of the week, which nobody means.
 *
 * <p>Threading: immutable.
 */
final class DateCellConverter {
    private static final String TIME = "(?:(?:T|,? +)(?<hour>\\d{1,2}):(?<minute>\\d\\d)"
            + "(?::(?<second>\\d\\d)(?:[.,](?<fraction>\\d{1,9}))?)?"
            + " ?(?<half>[AaPp][Mm])? ?(?<zone>Z|[A-Z]{3,5}|[-+]\\d\\d(?::?\\d\\d)?)?)?";

    private static final Pattern YEAR_FIRST =
            Pattern.compile("(?<year>\\d{4})(?<gap>[-/.])(?<month>\\d{1,2})\\k<gap>(?<day>\\d{1,2})" + TIME);

    /** The forms that have one meaning. */
    private static final List<Pattern> CERTAIN = List.of(
            YEAR_FIRST,
            Pattern.compile("(?<day>\\d{1,2})[- ](?<month>[A-Za-z]{3,9})[- ](?<year>\\d{4})" + TIME),
            Pattern.compile("(?<month>[A-Za-z]{3,9}) (?<day>\\d{1,2}),? (?<year>\\d{4})" + TIME));

    /** The forms in which day and month, or day and year, may be exchanged. */
    private static final Pattern EITHER = Pattern.compile(
            "(?<day>\\d{1,2})(?<gap>[-/. ])(?<month>\\d{1,2}|[A-Za-z]{3,9})\\k<gap>(?<year>\\d{4}|\\d\\d)" + TIME);

    private static final Pattern DIGITS_ONLY = Pattern.compile("\\d{6}|\\d{8}");
    private static final Pattern FORMAT_PART = Pattern.compile("(?i)d+|m+|y+|.");
    private static final Pattern FORMAT_TIME = Pattern.compile("(?i)(?:'T'|T|,? +)h{1,2}:mm.*");

    /** As in POSIX, the years 69 to 99 are 1969 to 1999, and 00 to 68 are 2000 to 2068. */
    private static final int FIRST_OF_OLD_CENTURY = 69;

    private final @Nullable String format;
    private final List<Pattern> forms;

    /**
     * @param format such as {@code dd.MM.yyyy}; null: only dates that have one meaning are read
     * @throws UsageException if the format does not have a day, a month and a year
     */
    DateCellConverter(@Nullable String format) {
        this.format = format;
        this.forms = format == null ? CERTAIN : List.of(compile(format), YEAR_FIRST);
    }

    private static Pattern compile(String format) {
        String date = FORMAT_TIME.matcher(Cells.plain(format)).replaceFirst("").toLowerCase(Locale.ROOT);
        // Without a separator, only leading zeros tell where a part ends.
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
            pattern.append(group == null ? Pattern.quote(part) : group);
            letters.append(group != null ? part.substring(0, 1) : part.matches("[a-z%]+") ? "?" : "");
        }
        if (!letters.toString().matches("dmy|dym|mdy|myd|ymd|ydm")) {
            throw new UsageException("--date-format " + Cells.shown(format)
                    + ": expected a day (dd), a month (MM or MMM) and a year (yyyy or yy), as in dd.MM.yyyy");
        }
        return Pattern.compile(pattern + TIME);
    }

    /** Whether a cell has the form of a date, in any order of its parts. */
    static boolean isDate(String cell) {
        String plain = Cells.plain(cell);
        return EITHER.matcher(plain).matches()
                || CERTAIN.stream().anyMatch(form -> form.matcher(plain).matches());
    }

    /**
     * Returns {@code 2026-03-04}, or {@code 2026-03-04T09:30:00} with the offset that the cell may have.
     *
     * @param cell {@link Cells#plain}, and not empty
     * @throws UsageException if the cell is not a date
     * @throws AmbiguousCellException if it can be two dates, or if it shows that the format may be wrong
     */
    String convert(String cell) {
        for (Pattern form : forms) {
            Matcher parts = form.matcher(cell);
            if (parts.matches()) {
                String date = iso(parts, "day", "month");
                if (date == null && format != null && !form.equals(YEAR_FIRST)) {
                    refuseExchanged(cell, parts, format);
                }
                return existing(cell, date);
            }
        }
        if (format != null) {
            throw new UsageException("expected a date as " + format + ", found " + Cells.shown(cell));
        }
        Matcher parts = EITHER.matcher(cell);
        if (parts.matches()) {
            return either(cell, parts);
        }
        if (DIGITS_ONLY.matcher(cell).matches()) {
            throw unordered(cell, cell.length() == 8 ? "yyyyMMdd" : "yyMMdd");
        }
        throw new UsageException("expected a date such as 2026-03-31, found " + Cells.shown(cell)
                + "; --date-format describes other forms");
    }

    /**
     * If the format has day and month in the wrong order, the first twelve days of each month would be misread. With
     * points between them, the day comes first everywhere, so such a cell is only a mistake.
     */
    private static void refuseExchanged(String cell, Matcher parts, String format) {
        boolean usual = format.toLowerCase(Locale.ROOT).matches("dd?\\..*");
        if (!usual && parts.group("month").length() <= 2 && iso(parts, "month", "day") != null) {
            throw new AmbiguousCellException(Cells.shown(cell) + " is a date only if day and month of " + option(format)
                    + " are exchanged: correct the option or the cell");
        }
    }

    private static String either(String cell, Matcher parts) {
        String gap = parts.group("gap");
        if (parts.group("year").length() == 2) {
            throw unordered(cell, String.join(gap, "dd", parts.group("month").length() > 2 ? "MMM" : "MM", "yy"));
        }
        String dayFirst = iso(parts, "day", "month");
        String monthFirst = parts.group("month").length() > 2 ? null : iso(parts, "month", "day");
        if (dayFirst != null && monthFirst != null && !dayFirst.equals(monthFirst)) {
            throw new AmbiguousCellException(Cells.shown(cell) + " is " + dayFirst + " with "
                    + option(String.join(gap, "dd", "MM", "yyyy")) + " and " + monthFirst + " with "
                    + option(String.join(gap, "MM", "dd", "yyyy")) + ": add one of these options");
        }
        return existing(cell, dayFirst != null ? dayFirst : monthFirst);
    }

    private static AmbiguousCellException unordered(String cell, String example) {
        return new AmbiguousCellException(Cells.shown(cell)
                + " does not show which digits are the year: add a format such as " + option(example));
    }

    private static String option(String format) {
        return "--date-format " + (format.contains(" ") ? "'" + format + "'" : format);
    }

    private static String existing(String cell, @Nullable String iso) {
        if (iso == null) {
            throw new UsageException("expected a date, found " + Cells.shown(cell) + ", which does not exist");
        }
        return iso;
    }

    /** Reads the day and the month from the groups with these names. Null if there is no such date or time. */
    private static @Nullable String iso(Matcher parts, String day, String month) {
        int year = number(parts, "year");
        if (parts.group("year").length() == 2) {
            year += year < FIRST_OF_OLD_CENTURY ? 2000 : 1900;
        }
        try {
            LocalDate date = LocalDate.of(year, month(parts.group(month)), number(parts, day));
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

    /** 0 if the part is missing. */
    private static int number(Matcher parts, String name) {
        String digits = parts.group(name);
        return digits == null ? 0 : Integer.parseInt(digits);
    }
}
