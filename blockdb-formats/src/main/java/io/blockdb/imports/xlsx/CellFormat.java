package io.blockdb.imports.xlsx;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Currency;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The number format of a cell. A workbook stores dates, times and many ids as numbers, and only the format tells them
 * apart.
 *
 * @param pattern the places of an id such as {@code 000-00}, or a zero for each decimal place of an amount
 * @param currency the one that an amount is shown in; empty if there is none
 * @param condition null if the format holds for all numbers
 */
record CellFormat(
        Category category,
        String pattern,
        String currency,
        @Nullable SectionCondition condition) {
    static final CellFormat GENERAL = new CellFormat(Category.AMOUNT, "", "", null);

    /** Excel calculates and shows so many digits. Further ones come from binary fractions. */
    private static final int DIGITS = 15;

    /** A large amount keeps further digits if it would otherwise have fewer decimal places. */
    private static final int DECIMALS_MIN = 4;

    private static final int LENGTH_MAX = 400;
    private static final int YEAR_10000 = 2_958_466;
    private static final int MARCH_1900 = 61;
    private static final Pattern DECORATION =
            Pattern.compile("\"[^\"]*\"|[\\\\_*].|\\[(?![hms]+])[^]]*]|general|standard");
    private static final Pattern DECIMALS = Pattern.compile("\\.(0+)");
    private static final Pattern SECTION = Pattern.compile("((?:\"[^\"]*\"|[\\\\_*].|[^;])*+);(.*)");
    private static final Pattern CONDITION = Pattern.compile("\\[([<=>]{1,2})(-?[0-9]+(?:\\.[0-9]+)?)]");
    private static final int CONDITIONS_MAX = 2;
    private static final Pattern ID_PLACES = Pattern.compile("\\(?0[- /()0]*0|0[- #0]*#|#+000+");
    private static final Pattern LITERAL_ZERO = Pattern.compile("(\\\\0|\"0+\")[#0]+");
    private static final Pattern CURRENCY = Pattern.compile("\\[\\$([^-\\]]+)|([A-Z]*\\p{Sc})|([A-Z]{3})");
    private static final Pattern SHARED_SIGN = Pattern.compile("\\[\\$([$¥]|kr\\.?)-([^]]+)]");
    private static final Pattern LITERAL = Pattern.compile("\"[^\"]*\"|[\\\\_*].|\\[[^]]*]|\\P{ASCII}| ");
    private static final Pattern WORD = Pattern.compile("\\p{L}[\\p{L}\\p{M}]*+\\.?+(?![^:]*:)");
    private static final Set<String> CURRENCY_CODES = Currency.getAvailableCurrencies().stream()
            .map(Currency::getCurrencyCode)
            .collect(Collectors.toUnmodifiableSet());

    /** A condition such as {@code [<=9999]}, and the format of the numbers that do not meet it. */
    record SectionCondition(String operator, double bound, CellFormat otherwise) {
        boolean holds(double number) {
            return operator.contains(number < bound ? "<" : number > bound ? ">" : "=");
        }
    }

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
            case 14, 15, 16, 17, 27, 28, 29, 30, 31, 36, 50, 51, 52, 53, 54, 57, 58, 71, 72, 73, 74, 81 -> of("d");
            case 18, 19, 20, 21, 32, 33, 34, 35, 45, 47, 55, 56, 75, 76, 78, 80 -> of("h");
            case 22, 77 -> of("d h");
            case 46, 79 -> of("[h]");
            case 49 -> of("@");
            default -> GENERAL;
        };
    }

    /** @param code such as {@code #,##0.00 "EUR"} or {@code dd.mm.yyyy} */
    static CellFormat of(String code) {
        XmlPart.require(code.length() <= LENGTH_MAX, "a number format is too long");
        return of(code, CONDITIONS_MAX);
    }

    /** The first section decides, unless it has a condition. The others only show signs, zero and texts differently. */
    private static CellFormat of(String code, int conditionsLeft) {
        Matcher sections = SECTION.matcher(code);
        if (!sections.matches()) {
            return ofSection(code, null);
        }
        Matcher test = CONDITION.matcher(sections.group(1));
        if (conditionsLeft == 0 || !test.find() || sections.group(2).equals("@")) {
            return ofSection(sections.group(1), null);
        }
        CellFormat otherwise = of(sections.group(2), conditionsLeft - 1);
        return ofSection(
                sections.group(1), new SectionCondition(test.group(1), Double.parseDouble(test.group(2)), otherwise));
    }

    private static CellFormat ofSection(String code, @Nullable SectionCondition condition) {
        String signs = DECORATION.matcher(code.toLowerCase(Locale.ROOT)).replaceAll("");
        Matcher decimals = DECIMALS.matcher(signs);
        boolean digits = signs.replaceAll("s]?[.,]0+", "s").matches(".*[0#?].*");
        boolean time = signs.matches(".*[hs].*");
        if (!digits && signs.matches(".*([ymdhs]|aaa).*")) {
            Category withTime = signs.matches(".*[yd].*") ? Category.DATE_TIME : Category.TIME;
            return new CellFormat(
                    signs.contains("[") ? Category.DURATION : time ? withTime : Category.DATE, "", "", condition);
        }
        if (signs.equals("@")) {
            return new CellFormat(Category.ID, "0", "", condition);
        }
        if (ID_PLACES.matcher(signs).matches() || LITERAL_ZERO.matcher(code).matches()) {
            return new CellFormat(Category.ID, code.replaceAll("\\[[^]]*]|[_*].", ""), "", condition);
        }
        String zeros = decimals.find() && !signs.matches(".*[%e].*") ? decimals.group(1) : "";
        return new CellFormat(Category.AMOUNT, zeros, currencyOf(code), condition);
    }

    /** {@code [$-407]} names only a language, and {@code _$} is a blank of that width. */
    private static String currencyOf(String code) {
        Matcher shared = SHARED_SIGN.matcher(code);
        if (shared.find()) {
            return shared.group(1) + " of locale " + shared.group(2); // Only that tells US from Canadian dollars.
        }
        Matcher found = CURRENCY.matcher(code.replaceAll("\\[\\$-[^]]*]|[_*].|\\\\", ""));
        while (found.find()) {
            if (found.group(3) == null || CURRENCY_CODES.contains(found.group())) {
                return found.group(1) == null ? found.group() : found.group(1);
            }
        }
        // No list has all signs such as kr and zł. So any word beside the number counts, unless a colon makes it a
        // label.
        Matcher word = WORD.matcher(LITERAL.matcher(code)
                .results()
                .map(part ->
                        part.group().matches("[\\[_*].+") ? " " : part.group().replaceAll("[\"\\\\]", ""))
                .collect(Collectors.joining()));
        return word.find() ? word.group() : "";
    }

    /**
     * Converts a stored number. The format adds zeros, but never rounds.
     *
     * @param from1904 whether the workbook counts days from 1904
     */
    Sheet.Cell convert(String stored, boolean from1904) {
        BigDecimal number = number(stored);
        if (condition != null && !condition.holds(number.doubleValue())) {
            return condition.otherwise.convert(stored, from1904);
        }
        if (category == Category.AMOUNT) {
            return new Sheet.Cell(
                    CellKind.NUMBER,
                    number.setScale(Math.max(number.scale(), pattern.length())).toPlainString(),
                    currency);
        }
        if (category == Category.ID) {
            return number.signum() < 0 || number.scale() > 0
                    ? new Sheet.Cell(CellKind.NUMBER_AS_TEXT, number.toPlainString())
                    : new Sheet.Cell(CellKind.TEXT, padded(number.toPlainString()));
        }
        double days = number.doubleValue();
        boolean noDate = days < 0 || !from1904 && (int) days == MARCH_1900 - 1;
        if (Math.abs(days) >= YEAR_10000 || noDate && category != Category.DURATION) {
            return new Sheet.Cell(CellKind.ERROR, "#DATE " + number.toPlainString());
        }
        Duration time =
                Duration.ofMillis(Math.round(Math.abs(days) * Duration.ofDays(1).toMillis()));
        if (category == Category.DURATION || time.toDays() == 0 && (category == Category.TIME || !from1904)) {
            String minutes = DateTimeFormatter.ISO_LOCAL_TIME
                    .format(LocalTime.MIDNIGHT.plus(time))
                    .substring(2);
            String sign = days < 0 && !time.isZero() ? "-" : "";
            return new Sheet.Cell(CellKind.TEXT, sign + (time.toHours() < 10 ? "0" : "") + time.toHours() + minutes);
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
        if (exact.scale() <= 0 && stored.contains("E")) {
            // A whole number with an exponent was printed from a binary one.
            BigDecimal typed = exact.round(new MathContext(DIGITS, RoundingMode.HALF_EVEN));
            return (typed.doubleValue() == exact.doubleValue() ? typed : exact).stripTrailingZeros();
        }
        for (int digits = DIGITS; digits < exact.precision() && exact.scale() > 0; digits++) {
            BigDecimal rounded = exact.round(new MathContext(digits, RoundingMode.HALF_EVEN));
            if (rounded.scale() >= DECIMALS_MIN
                    || rounded.scale() >= 2 && rounded.doubleValue() == exact.doubleValue()) {
                return rounded.stripTrailingZeros();
            }
        }
        return exact.stripTrailingZeros();
    }

    /** Fills the places of the pattern from the right. Its other characters, and all in quotes, stay as they are. */
    private String padded(String digits) {
        StringBuilder id = new StringBuilder();
        int left = digits.length();
        int afterDigits = 0;
        boolean quoted = false;
        for (int i = pattern.length() - 1; i >= 0; i--) {
            char c = pattern.charAt(i);
            if (c == '"') {
                quoted = !quoted;
            } else if ((c == '0' || c == '#') && !quoted && !pattern.startsWith("\\", i - 1)) {
                if (left > 0 || c == '0') {
                    afterDigits =
                            id.append(left > 0 ? digits.charAt(--left) : '0').length();
                }
            } else if (c != '\\' || quoted) {
                id.append(c);
            }
        }
        return id.reverse().insert(id.length() - afterDigits, digits, 0, left).toString();
    }
}
