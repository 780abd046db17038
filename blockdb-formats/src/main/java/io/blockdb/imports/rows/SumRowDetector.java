package io.blockdb.imports.rows;

import io.blockdb.imports.rows.FooterDetector.RowKind;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Detects total rows by arithmetic, so that detection works in any language. A total has an empty cell in a column that
 * all records fill, and an amount that equals the sum of the records above. That sum covers either all records, or
 * those since the last total or header.
 *
 * <p>Not thread-safe.
 */
final class SumRowDetector {
    /**
     * The number of decimal places in the fixed-point representation of amounts. Overflow is harmless, because only the
     * differences between sums matter.
     */
    private static final int DECIMALS = 9;

    /**
     * A cell with at least this many characters may be a calculated amount, such as a third, that a spreadsheet has
     * rounded to 15 digits.
     */
    private static final int ROUNDED_LENGTH = 14;

    /** The reciprocal of the maximum relative error that rounding to 15 digits causes in an amount and its total. */
    private static final long ROUNDING_ERROR_DIVISOR = 100_000_000_000_000L;

    private final int width;
    private final List<RunningSum> sums = new ArrayList<>();

    /** The indexes of the columns that every sampled record fills. A total leaves at least one of them empty. */
    private final BitSet requiredColumns = new BitSet();

    private boolean hasTotals;

    /** The running sums of one column, for one of the two possible decimal marks. */
    private static final class RunningSum {
        final int column;
        final char mark;
        long current;
        long ofAll;
        long ofSection;
        long termsOfAll;
        long termsOfSection;

        /**
         * The accumulated bound on rounding errors, in billionths. An amount counts as equal to a sum if the two differ
         * by at most this much.
         */
        long tolerance;

        RunningSum(int column, char mark) {
            this.column = column;
            this.mark = mark;
        }

        /**
         * Returns the number of preceding amounts that add up to the current row's amount, or 0 if that amount is not
         * their sum.
         */
        long terms() {
            return current == 0 ? 0 : matches(ofAll) ? termsOfAll : matches(ofSection) ? termsOfSection : 0;
        }

        private boolean matches(long sum) {
            return Math.abs((double) (current - sum)) <= tolerance;
        }

        void read(String cell) {
            current = amount(cell, mark);
            if (cell.length() >= ROUNDED_LENGTH && cell.indexOf(mark) >= 0) {
                tolerance += 2 + Math.abs(current / ROUNDING_ERROR_DIVISOR);
            }
        }

        void add() {
            if (current != 0) {
                ofAll += current;
                ofSection += current;
                termsOfAll++;
                termsOfSection++;
            }
        }
    }

    /**
     * Creates a detector that derives from sample rows which columns hold amounts, and which columns records always
     * fill.
     *
     * @param body the first data rows after the header
     */
    SumRowDetector(Header header, List<List<String>> body) {
        this.width = header.named();
        for (int column = 0; column < width; column++) {
            int each = column;
            if (areAmounts(body.stream().map(row -> cells(row).apply(each)).toList())) {
                sums.addAll(List.of(new RunningSum(column, '.'), new RunningSum(column, ',')));
            }
        }
        requiredColumns.set(0, width);
        boolean first = true;
        for (List<String> row : body) {
            IntFunction<String> cells = cells(row);
            if (row.equals(header.cells())) {
                endSection();
                first = true;
            } else if (classify(cells, row.stream().anyMatch(FooterDetector::isLabel)) == RowKind.RECORD
                    && sums.stream().anyMatch(sum -> sum.current != 0)) {
                // Ignore the first row below a header, which may be an opening balance with empty cells.
                IntStream.range(0, first ? 0 : width)
                        .filter(i -> isEmpty(cells.apply(i)))
                        .forEach(requiredColumns::clear);
                first = false;
            }
        }
        sums.replaceAll(sum -> new RunningSum(sum.column, sum.mark));
    }

    private static IntFunction<String> cells(List<String> row) {
        return column -> column < row.size() ? row.get(column) : "";
    }

    /**
     * Returns whether a column holds amounts: most of its non-empty cells are numbers, and they are not row numbers.
     * Row numbers are excluded because 3 would look like the total of 1 and 2.
     */
    private static boolean areAmounts(List<String> cells) {
        List<String> numbers =
                cells.stream().filter(NumberCellConverter::isNumber).toList();
        List<String> first = numbers.stream()
                .filter(cell -> !cell.equals("0"))
                .limit(3)
                .map(cell -> cell.strip().replaceFirst("^0+", ""))
                .toList();
        return 2L * numbers.size()
                        > cells.stream().filter(cell -> !isEmpty(cell)).count()
                && !first.equals(List.of("1", "2", "3"));
    }

    boolean hasAmounts() {
        return !sums.isEmpty();
    }

    /**
     * Classifies the next row, and adds it to the running sums if it is a record. Returns {@code TOTAL} for a labelled
     * total, {@code SUM} if only the row's amounts and empty cells suggest a total, and otherwise {@code RECORD}.
     *
     * @param total whether the caller has already identified the row as a total
     */
    RowKind classify(IntFunction<String> cells, boolean total) {
        long terms = 0;
        for (RunningSum sum : sums) {
            sum.read(cells.apply(sum.column));
            terms = Math.max(terms, sum.terms());
        }
        boolean looksLikeSum =
                terms > 0 && requiredColumns.stream().mapToObj(cells).anyMatch(SumRowDetector::isEmpty);
        boolean labelled = total || looksLikeSum && hasTotalLabel(cells);
        if (labelled || looksLikeSum && (terms > 1 || hasTotals)) {
            hasTotals |= terms > 1;
            endSection();
            return labelled ? RowKind.TOTAL : RowKind.SUM;
        }
        sums.forEach(RunningSum::add);
        return RowKind.RECORD;
    }

    /**
     * Returns whether the row contains a word for "total", and no date. A dated row may be a purchase from a company
     * named Total, or a balance transfer.
     */
    private boolean hasTotalLabel(IntFunction<String> cells) {
        List<String> row = IntStream.range(0, width).mapToObj(cells).toList();
        return row.stream().anyMatch(FooterDetector::mentionsTotal)
                && row.stream().noneMatch(DateCellConverter::isDate);
    }

    void endSection() {
        for (RunningSum sum : sums) {
            sum.ofSection = 0;
            sum.termsOfSection = 0;
        }
    }

    /** Returns whether a cell is blank, or has only a placeholder such as {@code --} or {@code n/a}. */
    private static boolean isEmpty(String cell) {
        return cell.codePoints().noneMatch(Character::isLetterOrDigit) || cell.equalsIgnoreCase("n/a");
    }

    /**
     * Parses a cell as an amount in billionths. For speed, because this runs for every row, it validates nothing and
     * ignores all characters but digits, the decimal mark and the sign.
     */
    private static long amount(String cell, char mark) {
        long digits = 0;
        int decimals = -1;
        boolean negative = false;
        for (int i = 0; i < cell.length(); i++) {
            char c = cell.charAt(i);
            if (c >= '0' && c <= '9' && decimals < DECIMALS) {
                digits = 10 * digits + c - '0';
                decimals += decimals < 0 ? 0 : 1;
            } else if (c == mark && (i == 0 || !Character.isLetter(cell.charAt(i - 1)))) {
                decimals = 0;
            }
            negative |= c == '-' || c == '(' || c == '\u2212';
        }
        for (int i = Math.max(0, decimals); i < DECIMALS; i++) {
            digits *= 10;
        }
        return negative ? -digits : digits;
    }
}
