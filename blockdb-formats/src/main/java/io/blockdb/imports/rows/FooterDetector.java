package io.blockdb.imports.rows;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Distinguishes total and footer rows from records, by comparing each row with a sample of the file's first rows.
 *
 * <p>Most files have an <i>anchor</i> column: a column of dates or, failing that, a first column of numbers. Records
 * have such a value in the anchor column, whereas totals do not. A dated purchase from a company named Total therefore
 * still counts as a record.
 *
 * <p>Immutable.
 */
final class FooterDetector {
    /** The classification of a row as a record, a total or a footer. */
    enum RowKind {
        RECORD,
        /** A row that is labelled as a total. It never counts as a record, even in the middle of the file. */
        TOTAL,
        /** A row that holds the sum of the rows above it, but has no label to confirm that it is a total. */
        SUM,
        /** A row that is a footer if it is at the end of the file, and a record if another record follows it. */
        FOOTER
    }

    private static final Set<String> TOTALS = words("total totals subtotal sum balance summe gesamt gesamtsumme"
            + " gesamtbetrag zwischensumme saldo endsaldo anfangssaldo schlusssaldo kontostand solde totaux totale totaal"
            + " eindsaldo beginsaldo summa suma razem celkem yhteensä итого 合計 合计");

    /** The words that may accompany a word for "total" in a label, as in "closing balance as of". */
    private static final Set<String> LABEL_MODIFIERS =
            words("grand sub opening closing beginning starting ending final new"
                    + " previous brought carried forward amount debits credits as of at on neuer alter am vom per nouveau ancien"
                    + " initial inicial iniziale finale général au");

    private static final Pattern WORD = Pattern.compile("\\p{L}+");

    /**
     * The length in bytes above which a row always counts as a record. This bounds the memory for the rows that are
     * buffered as a possible footer.
     */
    private static final int ROW_BYTES_MAX = 4096;

    private final int width;
    private final boolean pad;
    private final boolean anchorIsDate;
    /**
     * The index of the anchor column, in which records have a date or a number and totals do not; -1 if there is no
     * such column.
     */
    private final int anchor;
    /** The minimum number of non-blank cells among the sampled records. */
    private final int minFilledCells;

    private final int sampledRecords;

    /**
     * Creates a detector that derives the typical shape of a record from sample rows.
     *
     * @param body the first data rows after the header
     */
    FooterDetector(Header header, List<List<String>> body) {
        this.width = header.named();
        this.pad = header.pad();
        List<List<String>> sample = body.stream()
                .filter(row -> (pad || row.size() >= width) && row.stream().noneMatch(FooterDetector::isLabel))
                .toList();
        int dated = IntStream.range(0, width)
                .filter(column -> isMostly(sample, column, DateCellConverter::isDate))
                .findFirst()
                .orElse(-1);
        this.anchorIsDate = dated >= 0;
        this.anchor = anchorIsDate ? dated : isMostly(sample, 0, Header::isNumber) ? 0 : -1;
        this.minFilledCells = sample.stream()
                .filter(row -> anchor < 0 || isAnchor(cell(row, anchor)))
                .mapToInt(Cells::filled)
                .min()
                .orElse(0);
        this.sampledRecords = sample.size();
    }

    private static Set<String> words(String list) {
        return Set.of(list.split(" ", -1));
    }

    /** Returns whether the cell in a column matches the predicate in at least half of the rows, and in at least one. */
    private static boolean isMostly(List<List<String>> rows, int column, Predicate<String> kind) {
        long count = rows.stream().filter(row -> kind.test(cell(row, column))).count();
        return count > 0 && 2 * count >= rows.size();
    }

    private static String cell(List<String> row, int column) {
        return column < row.size() ? row.get(column) : "";
    }

    private boolean isAnchor(String cell) {
        return anchorIsDate ? DateCellConverter.isDate(cell) : Header.isNumber(cell);
    }

    /**
     * Classifies the input's current row as a record, a total or a possible footer.
     *
     * @param inFooter whether the preceding row did not look like a record
     */
    RowKind classify(DelimitedInput row, boolean inFooter) {
        if (row.problem() != null || row.end(row.count() - 1) - row.start(0) > ROW_BYTES_MAX || isPlainRecord(row)) {
            return RowKind.RECORD;
        }
        List<String> cells = Cells.of(row);
        boolean label = cells.stream().anyMatch(FooterDetector::isLabel);
        boolean tooShort = cells.size() < width && !pad;
        int filled = Cells.filled(cells);
        if (anchor < 0) {
            boolean sum = label && sampledRecords > 1 && cells.stream().anyMatch(NumberCellConverter::isNumber);
            return footerIf(sum || tooShort && (label || inFooter || isSentence(cells)));
        }
        String anchorCell = cell(cells, anchor);
        if (isAnchor(anchorCell)) {
            return footerIf(label && filled < minFilledCells || tooShort && inFooter);
        }
        if (label || mentionsTotal(anchorCell)) {
            return anchorIsDate ? RowKind.TOTAL : RowKind.FOOTER;
        }
        if (tooShort) {
            return footerIf(anchor < cells.size() || inFooter || filled == 1);
        }
        long texts = cells.stream()
                .filter(cell -> !cell.isBlank() && !NumberCellConverter.isNumber(cell))
                .count();
        boolean unnamedSum = texts == 0 && cells.get(0).isBlank();
        boolean namedSum = texts == 1 && anchorIsDate && !anchorCell.isBlank();
        boolean remark = isSentence(cells) && (anchor == 0 || minFilledCells > 3);
        return footerIf(filled < minFilledCells && (inFooter || unnamedSum || namedSum || remark));
    }

    private static RowKind footerIf(boolean footer) {
        return footer ? RowKind.FOOTER : RowKind.RECORD;
    }

    /**
     * Returns true if the row is clearly a record. This fast path recognises nearly all records without decoding all
     * their cells.
     */
    private boolean isPlainRecord(DelimitedInput row) {
        int filled = 0;
        int first = 0;
        for (int i = row.count() - 1; i >= 0; i--) {
            if (row.start(i) < row.end(i)) {
                filled++;
                first = i;
            }
        }
        if (row.count() < width || filled < minFilledCells) {
            return false;
        }
        if (anchor < 0) {
            return !isLabel(String.valueOf(row.text(first)));
        }
        return row.start(anchor) < row.end(anchor) && Character.isDigit(row.array()[row.start(anchor)]);
    }

    /** Returns whether the row has exactly one non-blank cell, and that cell has several words. */
    private static boolean isSentence(List<String> cells) {
        return Cells.filled(cells) == 1
                && cells.stream().anyMatch(cell -> cell.strip().contains(" "));
    }

    /**
     * Returns whether a cell is the label of a total, such as "Closing balance": it has a word for "total", and no
     * unrelated words.
     */
    static boolean isLabel(String cell) {
        boolean total = false;
        for (Matcher words = WORD.matcher(cell); words.find(); ) {
            String word = words.group().toLowerCase(Locale.ROOT);
            if (TOTALS.contains(word)) {
                total = true;
            } else if (!LABEL_MODIFIERS.contains(word)) {
                return false;
            }
        }
        return total;
    }

    static boolean mentionsTotal(String cell) {
        return WORD.matcher(cell)
                .results()
                .anyMatch(word -> TOTALS.contains(word.group().toLowerCase(Locale.ROOT)));
    }
}
