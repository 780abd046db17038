package io.blockdb.imports.rows;

import io.blockdb.text.UsageException;
import java.util.Currency;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts the amounts of one column to JSON numbers. It only moves characters, so every digit is kept.
 *
 * <p>Threading: one thread at a time.
 */
final class NumberCellConverter {
    /** The character before the fraction. */
    enum Mark {
        POINT('.', ',', "1,234.50"),
        COMMA(',', '.', "1.234,50");

        private final Pattern digits;
        private final String example;

        /** Groups have three digits. In India, all but the last one have two. An exponent excludes groups. */
        Mark(char mark, char thousands, String example) {
            String grouped = "[1-9]\\d{0,2}(?<gap>[" + thousands + " '\u2019])"
                    + "(?:(?:\\d{3}\\k<gap>)*|(?<!\\d{3}.)(?:\\d{2}\\k<gap>)+)\\d{3}";
            this.digits = Pattern.compile("(?<whole>\\d*|" + grouped + "(?!.*[eE]))(?:[" + mark + "](?<fraction>\\d+))?"
                    + "(?<exponent>[eE][-+]?\\d{1,3})?");
            this.example = example;
        }

        /** The digits as a JSON number; null if they are not written with this mark. */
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

    /** From the first digit, or a decimal mark before it, to the last digit. The point of "Fr.5" is no decimal mark. */
    private static final Pattern DIGITS = Pattern.compile("(?:(?<!\\p{L})[.,])?\\d(?:.*\\d)?");

    /** What may surround the digits, without blanks. In the pattern, # stands for the digits and c for the currency. */
    private static final Pattern NEGATIVE = Pattern.compile("-c?#c?|c-#|c?#-c?|#c-|\\(c?#c?\\)|c\\(#\\)|\\(#\\)c");

    private static final Pattern POSITIVE = Pattern.compile("\\+?c?#c?|c\\+#|c?#\\+c?|#c\\+");
    private static final Pattern CURRENCY = Pattern.compile("[\\p{L}\\p{Sc}]+\\.?");
    private static final Pattern SYMBOL =
            Pattern.compile("[A-Z]{0,3}\\p{Sc}|[Kk]r\\.?|Fr\\.?|Rs\\.?|zł|Kč|Ft|lei|R|円|元");
    private static final Pattern SIDE = Pattern.compile(".*\\d ?(?i:CR|DR|DB|[CDSH])\\.?");
    private static final Pattern ZERO = Pattern.compile("[0.]+(?:[eE].*)?");

    /** A cell in its parts. The currency is empty if there is none. */
    private record Amount(boolean negative, String digits, String currency) {}

    private final @Nullable Mark mark;
    private String currency = "";

    /** @param mark null if the user named none: then it is the point, wherever a comma would give no other number */
    NumberCellConverter(@Nullable Mark mark) {
        this.mark = mark;
    }

    /** Whether a cell is a number with either mark. */
    static boolean isNumber(String cell) {
        Amount amount = split(Cells.plain(cell));
        return amount != null && (Mark.POINT.read(amount.digits) != null || Mark.COMMA.read(amount.digits) != null);
    }

    /**
     * Returns the JSON number.
     *
     * @param cell {@link Cells#plain}, and not empty
     * @throws UsageException if the cell is not a number
     * @throws AmbiguousCellException if the decimal mark is in doubt, or if an earlier cell had another currency
     */
    String convert(String cell) {
        Amount amount = split(cell);
        Mark used = mark == null ? Mark.POINT : mark;
        String number = amount == null ? null : used.read(amount.digits);
        if (amount != null && mark == null) {
            refuseComma(cell, number, Mark.COMMA.read(amount.digits));
        }
        if (amount == null || number == null) {
            throw new UsageException("expected a number such as " + used.example + ", found " + Cells.shown(cell)
                    + (cell.length() <= LENGTH_MAX && SIDE.matcher(cell).matches()
                            ? "; letters for debit and credit are not read as a sign, so leave out --type for this column"
                            : ""));
        }
        checkCurrency(cell, amount.currency);
        return amount.negative && !ZERO.matcher(number).matches() ? "-" + number : number;
    }

    private static void refuseComma(String cell, @Nullable String withPoint, @Nullable String withComma) {
        if (withComma == null || withComma.equals(withPoint)) {
            return;
        }
        throw new AmbiguousCellException(Cells.shown(cell)
                + (withPoint == null
                        ? " is a number only with a decimal comma: add --decimal-comma, or --decimal-point if this cell is wrong"
                        : " is " + withPoint + " with --decimal-point and " + withComma
                                + " with --decimal-comma: add one of these options"));
    }

    /** The number does not keep its currency, so amounts in two currencies could not be told apart. */
    private void checkCurrency(String cell, String found) {
        if (currency.isEmpty()) {
            currency = found;
        } else if (!found.isEmpty() && !found.equals(currency)) {
            throw new AmbiguousCellException(Cells.shown(cell) + " is in " + found + ", but an earlier amount is in "
                    + currency + ", and a number has no currency: leave out --type for this column");
        }
    }

    /** Null if there are no digits, or if anything but one sign and one currency surrounds them. */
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
