package io.blockdb.imports.rows;

import io.blockdb.imports.rows.FooterDetector.RowKind;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Finds totals in any language by their shape. Such a row lacks a field that all records have, and one of its amounts
 * is the sum of the records above: of all, or of those since the last total or header.
 *
 * <p>Threading: one thread at a time.
 */
final class SumRowDetector {
    /** Amounts are counted in billionths. They may overflow, because only their differences matter. */
    private static final int DECIMALS = 9;

    /** A cell of this length may be a calculated amount, such as a third, that was rounded to 15 digits. */
    private static final int ROUNDED_LENGTH = 14;

    /** Rounding changes such an amount and its total by at most one part in so many. */
    private static final long ROUNDED_PARTS = 100_000_000_000_000L;

    private final int width;
    private final List<RunningSum> sums = new ArrayList<>();

    /** The columns that each of the first records fills. */
    private final BitSet required = new BitSet();

    private boolean hasTotals;

    /** The sum of one column, read with one decimal mark. */
    private static final class RunningSum {
        final int column;
        final char mark;
        long current;
        long ofAll;
        long ofSection;
        long termsOfAll;
        long termsOfSection;

        /** How far rounded amounts may have moved the sums. */
        long tolerance;

        RunningSum(int column, char mark) {
            this.column = column;
            this.mark = mark;
        }

        /** How many amounts above add up to the current one; 0 if it is no sum. */
        long terms() {
            return current == 0 ? 0 : matches(ofAll) ? termsOfAll : matches(ofSection) ? termsOfSection : 0;
        }

        private boolean matches(long sum) {
            return Math.abs((double) (current - sum)) <= tolerance;
        }

        void read(String cell) {
            current = amount(cell, mark);
            if (cell.length() >= ROUNDED_LENGTH && cell.indexOf(mark) >= 0) {
                tolerance += 2 + Math.abs(current / ROUNDED_PARTS);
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

    /** @param body the first rows after the header */
    SumRowDetector(Header header, List<List<String>> body) {
        this.width = header.named();
        for (int column = 0; column < width; column++) {
            int each = column;
            if (areAmounts(body.stream().map(row -> cells(row).apply(each)).toList())) {
                sums.addAll(List.of(new RunningSum(column, '.'), new RunningSum(column, ',')));
            }
        }
        required.set(0, width);
        boolean first = true;
        for (List<String> row : body) {
            IntFunction<String> cells = cells(row);
            if (row.equals(header.cells())) {
                endSection();
                first = true;
            } else if (classify(cells, row.stream().anyMatch(FooterDetector::isLabel)) == RowKind.RECORD
                    && sums.stream().anyMatch(sum -> sum.current != 0)) {
                // The first row below a header may be an opening balance.
                IntStream.range(0, first ? 0 : width)
                        .filter(i -> isEmpty(cells.apply(i)))
                        .forEach(required::clear);
                first = false;
            }
        }
        sums.replaceAll(sum -> new RunningSum(sum.column, sum.mark));
    }

    private static IntFunction<String> cells(List<String> row) {
        return column -> column < row.size() ? row.get(column) : "";
    }

    /**
     * Whether most cells of a column are numbers, and these do not count the rows: 3 follows 1 and 2, and is no total.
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
     * Takes the next row. Returns {@code TOTAL} if a word names it so, {@code SUM} if only its shape does, or else
     * {@code RECORD}.
     *
     * @param total whether it is already known to be a total
     */
    RowKind classify(IntFunction<String> cells, boolean total) {
        long terms = 0;
        for (RunningSum sum : sums) {
            sum.read(cells.apply(sum.column));
            terms = Math.max(terms, sum.terms());
        }
        boolean shaped = terms > 0 && required.stream().mapToObj(cells).anyMatch(SumRowDetector::isEmpty);
        boolean named = total || shaped && isNamed(cells);
        if (named || shaped && (terms > 1 || hasTotals)) {
            hasTotals |= terms > 1;
            endSection();
            return named ? RowKind.TOTAL : RowKind.SUM;
        }
        sums.forEach(RunningSum::add);
        return RowKind.RECORD;
    }

    /** A row with a date may be a purchase from a company named Total, or the transfer of a balance. */
    private boolean isNamed(IntFunction<String> cells) {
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

    /** Whether a cell is blank, or has only a placeholder such as {@code --}. */
    private static boolean isEmpty(String cell) {
        return cell.codePoints().noneMatch(Character::isLetterOrDigit) || cell.equalsIgnoreCase("n/a");
    }

    /** Reads only digits, mark and sign, because this runs for every row. */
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
