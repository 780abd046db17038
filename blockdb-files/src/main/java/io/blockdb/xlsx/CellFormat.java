package io.blockdb.xlsx;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The number format of a cell. A workbook stores dates, times and many ids as numbers, and only the format tells them apart.
 *
 * @param pattern the places of an id such as {@code 000-00}, or a zero for each decimal place of an amount
 */
record CellFormat(Category category, String pattern) {
    static final CellFormat GENERAL = new CellFormat(Category.AMOUNT, "");

    /** Excel calculates and shows so many digits. Further ones come from binary fractions. */
    private static final int DIGITS = 15;

    /** A large amount keeps further digits if it would otherwise have fewer decimal places. */
    private static final int DECIMALS_MIN = 4;

    private static final int LENGTH_MAX = 400;
    private static final int YEAR_10000 = 2_958_466;
    private static final int MARCH_1900 = 61;
    private static final Pattern DECORATION = Pattern.compile("\"[^\"]*\"|[\\\\_*].|\\[(?![hms]+])[^]]*]|general");
    private static final Pattern DECIMALS = Pattern.compile("\\.(0+)");

    enum Category {
        AMOUNT,
        ID,
        DATE,
        DATE_TIME,
        TIME,
        DURATION
    }

    /** A format that a workbook need not declare. */
    static CellFormat builtIn(int id) {
        return switch (id) {
            case 2, 4, 7, 8, 39, 40, 43, 44 -> of("0.00");
            case 14, 15, 16, 17, 27, 28, 29, 30, 31, 36, 50, 51, 52, 53, 54, 57, 58 -> of("d");
            case 18, 19, 20, 21, 32, 33, 34, 35, 45, 47, 55, 56 -> of("h");
            case 22 -> of("d h");
            case 46 -> of("[h]");
            case 49 -> of("@");
            default -> GENERAL;
        };
    }

    /** @param code such as {@code #,##0.00 "EUR"} or {@code dd.mm.yyyy} */
    static CellFormat of(String code) {
        XmlPart.require(code.length() <= LENGTH_MAX, "a number format is too long");
        String signs =
                DECORATION.matcher(code.toLowerCase(Locale.ROOT)).replaceAll("").split(";", -1)[0];
        Matcher decimals = DECIMALS.matcher(signs);
        boolean digits = signs.replaceAll("s]?[.,]0+", "s").matches(".*[0#?].*");
        boolean time = signs.matches(".*[hs].*");
        if (!digits && signs.matches(".*[ymdhs].*")) {
            Category withTime = signs.matches(".*[yd].*") ? Category.DATE_TIME : Category.TIME;
            return new CellFormat(signs.contains("[") ? Category.DURATION : time ? withTime : Category.DATE, "");
        }
        if (signs.equals("@")) {
            return new CellFormat(Category.ID, "0");
        }
        if (signs.matches("0[- /0]*0")) {
            return new CellFormat(Category.ID, code.split(";", -1)[0].replaceAll("\\[[^]]*]|[_*].", ""));
        }
        return decimals.find() && !signs.matches(".*[%e].*")
                ? new CellFormat(Category.AMOUNT, decimals.group(1))
                : GENERAL;
    }

    /**
     * Converts a stored number. The format adds zeros, but never rounds.
     *
     * @param from1904 whether the workbook counts days from 1904
     */
    Sheet.Cell convert(String stored, boolean from1904) {
        BigDecimal number = number(stored);
        if (category == Category.AMOUNT) {
            return new Sheet.Cell(
                    CellKind.NUMBER,
                    number.setScale(Math.max(number.scale(), pattern.length())).toPlainString());
        }
        if (category == Category.ID) {
            return new Sheet.Cell(
                    CellKind.TEXT,
                    number.signum() < 0 || number.scale() > 0
                            ? number.toPlainString()
                            : padded(number.toPlainString()));
        }
        double days = number.doubleValue();
        if (days < 0 || days >= YEAR_10000) {
            return new Sheet.Cell(CellKind.ERROR, "#DATE " + number.toPlainString());
        }
        Duration time = Duration.ofMillis(Math.round(days * Duration.ofDays(1).toMillis()));
        if (category == Category.DURATION || time.toDays() == 0 && (category == Category.TIME || !from1904)) {
            String minutes = DateTimeFormatter.ISO_LOCAL_TIME
                    .format(LocalTime.MIDNIGHT.plus(time))
                    .substring(2);
            return new Sheet.Cell(CellKind.TEXT, (time.toHours() < 10 ? "0" : "") + time.toHours() + minutes);
        }
        // Excel takes 1900 for a leap year.
        LocalDate zero = from1904 ? LocalDate.of(1904, 1, 1) : LocalDate.of(1899, 12, days < MARCH_1900 ? 31 : 30);
        return date(
                DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(zero.atStartOfDay().plus(time)));
    }

    /** A date in ISO 8601. It keeps a time that the format hides, except midnight. */
    Sheet.Cell date(String iso) {
        return new Sheet.Cell(
                CellKind.TEXT, category == Category.DATE ? iso.replaceFirst("T00:00:00(\\.0+)?Z?$", "") : iso);
    }

    /** The decimal number that was meant: Excel stores 1234.56 as 1234.5599999999999. */
    private static BigDecimal number(String stored) {
        XmlPart.require(stored.length() <= LENGTH_MAX, "a number is too long");
        BigDecimal exact = new BigDecimal(stored.strip());
        XmlPart.require(Math.abs((long) exact.scale()) <= LENGTH_MAX, "a number is too long");
        for (int digits = DIGITS; digits < exact.precision() && exact.scale() > 0; digits++) {
            BigDecimal rounded = exact.round(new MathContext(digits, RoundingMode.HALF_EVEN));
            if (rounded.scale() >= DECIMALS_MIN
                    || rounded.scale() >= 2 && rounded.doubleValue() == exact.doubleValue()) {
                return rounded.stripTrailingZeros();
            }
        }
        return exact.stripTrailingZeros();
    }

    /** Fills the zeros of the pattern from the right. Its other characters, and all in quotes, stay as they are. */
    private String padded(String digits) {
        StringBuilder id = new StringBuilder();
        int left = digits.length();
        int afterDigits = 0;
        boolean quoted = false;
        for (int i = pattern.length() - 1; i >= 0; i--) {
            char c = pattern.charAt(i);
            if (c == '"') {
                quoted = !quoted;
            } else if (c == '0' && !quoted && !pattern.startsWith("\\", i - 1)) {
                afterDigits = id.append(left > 0 ? digits.charAt(--left) : '0').length();
            } else if (c != '\\' || quoted) {
                id.append(c);
            }
        }
        return id.reverse().insert(id.length() - afterDigits, digits, 0, left).toString();
    }
}
