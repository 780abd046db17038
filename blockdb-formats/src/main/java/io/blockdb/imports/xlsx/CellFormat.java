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
 * The number format of a workbook cell. Workbooks store dates, times and many identifiers as numbers, and only the
 * format distinguishes them.
 *
 * @param pattern for an identifier, its digit placeholders, such as {@code 000-00}; for an amount, one zero per decimal
 *     place
 * @param currency the currency that the format displays; empty if there is none
 * @param condition null if the format applies to all numbers
 */
record CellFormat(
        Category category,
        String pattern,
        String currency,
        @Nullable SectionCondition condition) {
    static final CellFormat GENERAL = new CellFormat(Category.AMOUNT, "", "", null);

    /**
     * The number of significant digits that Excel calculates and displays. Further digits in a stored number are
     * artefacts of binary floating point.
     */
    private static final int DIGITS = 15;

    /**
     * The minimum number of decimal places that remain when a stored number is rounded. To keep that many, a large
     * amount may retain more than 15 significant digits. Two or three places suffice if they give the same
     * {@code double}.
     */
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

    /**
     * The condition of a format section, such as {@code [<=9999]}, and the format for the numbers that do not meet it.
     */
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

    /** Returns the built-in number format with the given id, which a workbook can use without declaring it. */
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

    /**
     * Parses an Excel number format.
     *
     * @param code the format code, such as {@code #,##0.00 "EUR"} or {@code dd.mm.yyyy}
     */
    static CellFormat of(String code) {
        XmlPart.require(code.length() <= LENGTH_MAX, "a number format is too long");
        return of(code, CONDITIONS_MAX);
    }

    /**
     * Parses a format code that may have several sections separated by semicolons. Only the first section is used,
     * unless that section has a condition. Without a condition, the other sections merely change how negative numbers,
     * zero and text are displayed.
     */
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
        String formatChars = DECORATION.matcher(code.toLowerCase(Locale.ROOT)).replaceAll("");
        Matcher decimals = DECIMALS.matcher(formatChars);
        boolean digits = formatChars.replaceAll("s]?[.,]0+", "s").matches(".*[0#?].*");
        boolean time = formatChars.matches(".*[hs].*");
        if (!digits && formatChars.matches(".*([ymdhs]|aaa).*")) {
            Category withTime = formatChars.matches(".*[yd].*") ? Category.DATE_TIME : Category.TIME;
            return new CellFormat(
                    formatChars.contains("[") ? Category.DURATION : time ? withTime : Category.DATE, "", "", condition);
        }
        if (formatChars.equals("@")) {
            return new CellFormat(Category.ID, "0", "", condition);
        }
        if (ID_PLACES.matcher(formatChars).matches()
                || LITERAL_ZERO.matcher(code).matches()) {
            return new CellFormat(Category.ID, code.replaceAll("\\[[^]]*]|[_*].", ""), "", condition);
        }
        String zeros = decimals.find() && !formatChars.matches(".*[%e].*") ? decimals.group(1) : "";
        return new CellFormat(Category.AMOUNT, zeros, currencyOf(code), condition);
    }

    /**
     * Returns the currency that a format code displays, or an empty string. Two uses of the dollar sign are not
     * currencies: {@code [$-407]} selects a locale, and {@code _$} is padding of that sign's width.
     */
    private static String currencyOf(String code) {
        Matcher shared = SHARED_SIGN.matcher(code);
        if (shared.find()) {
            return shared.group(1) + " of locale " + shared.group(2); // distinguishes US from Canadian dollars
        }
        Matcher found = CURRENCY.matcher(code.replaceAll("\\[\\$-[^]]*]|[_*].|\\\\", ""));
        while (found.find()) {
            if (found.group(3) == null || CURRENCY_CODES.contains(found.group())) {
                return found.group(1) == null ? found.group() : found.group(1);
            }
        }
        // No list of currency symbols such as kr and zł is complete. So treat any literal word in the format as a
        // currency, unless a later colon marks it as a label.
        Matcher word = WORD.matcher(LITERAL.matcher(code)
                .results()
                .map(part ->
                        part.group().matches("[\\[_*].+") ? " " : part.group().replaceAll("[\"\\\\]", ""))
                .collect(Collectors.joining()));
        return word.find() ? word.group() : "";
    }

    /**
     * Converts a stored number to the amount, identifier, date or time that it represents in this format. The format
     * may add zeros, but never causes rounding.
     *
     * @param from1904 whether the workbook uses the 1904 date system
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
        // Excel wrongly treats 1900 as a leap year, so the epoch differs by one day for dates before March 1900.
        LocalDate epoch = from1904 ? LocalDate.of(1904, 1, 1) : LocalDate.of(1899, 12, days < MARCH_1900 ? 31 : 30);
        return date(DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(
                epoch.atStartOfDay().plus(time)));
    }

    /**
     * Returns a text cell for an ISO 8601 date and time. A date-only format drops the time if it is midnight, but keeps
     * any other time.
     */
    Sheet.Cell date(String iso) {
        return new Sheet.Cell(
                CellKind.TEXT, category == Category.DATE ? iso.replaceFirst("T00:00:00(\\.0+)?Z?$", "") : iso);
    }

    /**
     * Parses a stored number, and rounds away floating-point artefacts. For example, Excel stores 1234.56 as
     * 1234.5599999999999.
     */
    private static BigDecimal number(String stored) {
        XmlPart.require(stored.length() <= LENGTH_MAX, "a number is too long");
        BigDecimal exact = new BigDecimal(stored.strip());
        XmlPart.require(Math.abs((long) exact.scale()) <= LENGTH_MAX, "a number is too long");
        if (exact.scale() <= 0 && stored.contains("E")) {
            // An integer in exponent notation was printed from a double, so digits after the 15th may be artefacts.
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

    /**
     * Formats an identifier by filling the pattern's digit placeholders from the right. Quoted text and other
     * characters of the pattern are copied, and surplus digits go before the leftmost placeholder.
     */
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
