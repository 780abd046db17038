package io.blockdb.imports.rows;

import io.blockdb.text.UsageException;
import java.util.Currency;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts the amounts in one column, such as "(1,234.50 EUR)", to JSON numbers. It only rearranges characters and does
 * no arithmetic, so no precision is lost.
 *
 * <p>Not thread-safe.
 */
final class NumberCellConverter {
    /** The decimal mark, which separates the integer part from the fraction. */
    enum Mark {
        POINT('.', ',', "1,234.50"),
        COMMA(',', '.', "1.234,50");

        private final Pattern digits;
        private final String example;

        /**
         * Builds the pattern for numbers with this decimal mark. Digits may be grouped in threes, or in the Indian
         * style, where all groups but the last have two digits. A number with an exponent must not be grouped.
         */
        Mark(char mark, char thousands, String example) {
            String grouped = "[1-9]\\d{0,2}(?<gap>[" + thousands + " '\u2019])"
                    + "(?:(?:\\d{3}\\k<gap>)*|(?<!\\d{3}.)(?:\\d{2}\\k<gap>)+)\\d{3}";
            this.digits = Pattern.compile("(?<whole>\\d*|" + grouped + "(?!.*[eE]))(?:[" + mark + "](?<fraction>\\d+))?"
                    + "(?<exponent>[eE][-+]?\\d{1,3})?");
            this.example = example;
        }

        /** Converts an unsigned number to JSON syntax. Returns null if it is not valid with this decimal mark. */
        private @Nullable String read(String written) {
            Matcher parts = digits.matcher(written);
            if (!parts.matches()) {
                return null;
            }
            StringBuilder number = new StringBuilder();
            for (int i = 0; i < parts.end("whole"); i++) {
                char c = written.charAt(i);
                if (c >= '1' && c <= '9' || c == '0' && !number.isEmpty()) {
                    number.append(c);
                }
            }
            String fraction = parts.group("fraction");
            String exponent = parts.group("exponent");
            return (number.isEmpty() ? "0" : number.toString())
                    + (fraction == null ? "" : "." + fraction)
                    + (exponent == null ? "" : exponent);
        }
    }

    private static final int LENGTH_MAX = 200;

    /**
     * Matches the numeric part of a cell: from the first digit, or a decimal mark just before it, to the last digit. A
     * point after a letter, as in "Fr.5", is not a decimal mark.
     */
    private static final Pattern DIGITS = Pattern.compile("(?:(?<!\\p{L})[.,])?\\d(?:.*\\d)?");

    /**
     * Matches the notations of a negative amount, after spaces are removed, the digits are replaced by # and the
     * currency by c.
     */
    private static final Pattern NEGATIVE = Pattern.compile("-c?#c?|c-#|c?#-c?|#c-|\\(c?#c?\\)|c\\(#\\)|\\(#\\)c");

    private static final Pattern POSITIVE = Pattern.compile("\\+?c?#c?|c\\+#|c?#\\+c?|#c\\+");
    private static final Pattern CURRENCY = Pattern.compile("[\\p{L}\\p{Sc}]+\\.?");
    private static final Pattern SYMBOL =
            Pattern.compile("[A-Z]{0,3}\\p{Sc}|[Kk]r\\.?|Fr\\.?|Rs\\.?|zł|Kč|Ft|lei|R|円|元");
    private static final Pattern DEBIT_CREDIT_SUFFIX = Pattern.compile(".*\\d ?(?i:CR|DR|DB|[CDSH])\\.?");
    private static final Pattern ZERO = Pattern.compile("[0.]+(?:[eE].*)?");

    /** A cell split into its sign, digits and currency. The currency is empty if the cell has none. */
    private record Amount(boolean negative, String digits, String currency) {}

    private final @Nullable Mark mark;
    private String currency = "";

    /**
     * Creates a converter for one column.
     *
     * @param mark the decimal mark that the user specified. If null, a point is assumed, and a cell is rejected as
     *     ambiguous if a decimal comma would give a different result
     */
    NumberCellConverter(@Nullable Mark mark) {
        this.mark = mark;
    }

    /** Returns whether a cell is a valid amount with either a decimal point or a decimal comma. */
    static boolean isNumber(String cell) {
        Amount amount = split(Cells.plain(cell));
        return amount != null && (Mark.POINT.read(amount.digits) != null || Mark.COMMA.read(amount.digits) != null);
    }

    /**
     * Converts a cell to a JSON number.
     *
     * @param cell not empty, and normalised by {@link Cells#plain}
     * @throws UsageException if the cell is not a number
     * @throws AmbiguousCellException if the decimal mark is ambiguous, or an earlier cell had a different currency
     */
    String convert(String cell) {
        Amount amount = split(cell);
        Mark used = mark == null ? Mark.POINT : mark;
        String number = amount == null ? null : used.read(amount.digits);
        if (amount != null && mark == null) {
            rejectIfCommaPossible(cell, number, Mark.COMMA.read(amount.digits));
        }
        if (amount == null || number == null) {
            throw new UsageException("expected a number such as " + used.example + ", found " + Cells.shown(cell)
                    + (cell.length() <= LENGTH_MAX
                                    && DEBIT_CREDIT_SUFFIX.matcher(cell).matches()
                            ? "; letters for debit and credit are not read as a sign, so leave out --type for this column"
                            : ""));
        }
        checkCurrency(cell, amount.currency);
        return amount.negative && !ZERO.matcher(number).matches() ? "-" + number : number;
    }

    private static void rejectIfCommaPossible(String cell, @Nullable String withPoint, @Nullable String withComma) {
        if (withComma == null || withComma.equals(withPoint)) {
            return;
        }
        throw new AmbiguousCellException(Cells.shown(cell)
                + (withPoint == null
                        ? " is a number only with a decimal comma: add --decimal-comma, or --decimal-point if this cell is wrong"
                        : " is " + withPoint + " with --decimal-point and " + withComma
                                + " with --decimal-comma: add one of these options"));
    }

    /**
     * Checks that all amounts in the column have the same currency, if any. The stored number omits the currency, so
     * different currencies would become indistinguishable.
     */
    private void checkCurrency(String cell, String found) {
        if (currency.isEmpty()) {
            currency = found;
        } else if (!found.isEmpty() && !found.equals(currency)) {
            throw new AmbiguousCellException(Cells.shown(cell) + " is in " + found + ", but an earlier amount is in "
                    + currency + ", and a number has no currency: leave out --type for this column");
        }
    }

    /**
     * Splits a cell into sign, digits and currency. Returns null if the cell has no digits, or if anything other than
     * one sign and one currency surrounds them.
     */
    private static @Nullable Amount split(String cell) {
        if (cell.length() > LENGTH_MAX || cell.indexOf('#') >= 0) {
            return null;
        }
        Matcher digits = DIGITS.matcher(cell);
        if (!digits.find()) {
            return null;
        }
        String around = (cell.substring(0, digits.start()) + "#" + cell.substring(digits.end()))
                .replace(" ", "")
                .replace('\u2212', '-')
                .replace('\u2013', '-');
        Matcher named = CURRENCY.matcher(around);
        String currency = named.find() ? named.group() : "";
        if (!currency.isEmpty() && (!isCurrency(currency) || named.find())) {
            return null;
        }
        String shape = currency.isEmpty() ? around : around.replace(currency, "c");
        boolean negative = NEGATIVE.matcher(shape).matches();
        return negative || POSITIVE.matcher(shape).matches() ? new Amount(negative, digits.group(), currency) : null;
    }

    private static boolean isCurrency(String name) {
        if (SYMBOL.matcher(name).matches()) {
            return true;
        }
        try {
            return Currency.getInstance(name).getCurrencyCode().equals(name);
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
