package io.blockdb.imports.rows;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Tells totals and footers from records, by comparing a row with the first rows of its file.
 *
 * <p>Most tables have an <i>anchor</i>: a column of dates, or else a first column of numbers. Records have such a value
 * there, and totals do not. So a purchase from a company named Total is a record.
 *
 * <p>Threading: immutable.
 */
final class FooterDetector {
    /** What a row looks like. */
    enum RowKind {
        RECORD,
        /** Not a record, wherever it is. */
        TOTAL,
        /** It has the shape of a total, but no word confirms that. */
        SUM,
        /** Not a record, unless a record follows. */
        FOOTER
    }

    private static final Set<String> TOTALS = words("total totals subtotal sum balance summe gesamt gesamtsumme"
            + " gesamtbetrag zwischensumme saldo endsaldo anfangssaldo schlusssaldo kontostand solde totaux totale totaal"
            + " eindsaldo beginsaldo summa suma razem celkem yhteensä итого 合計 合计");

    /** Words that go with those for a total, as in "closing balance as of". */
    private static final Set<String> BESIDE = words("grand sub opening closing beginning starting ending final new"
            + " previous brought carried forward amount debits credits as of at on neuer alter am vom per nouveau ancien"
            + " initial inicial iniziale finale général au");

    private static final Pattern WORD = Pattern.compile("\\p{L}+");

    /** A longer row is a record. This bounds the memory for the rows that may be a footer. */
    private static final int ROW_BYTES_MAX = 4096;

    private final int width;
    private final boolean pad;
    private final boolean dates;
    /** -1 if there is none. */
    private final int anchor;
    /** The fewest cells that a record fills. */
    private final int usual;

    private final int records;

    /** @param body the first rows after the header */
    FooterDetector(Header header, List<List<String>> body) {
        this.width = header.named();
        this.pad = header.pad();
        List<List<String>> plain = body.stream()
                .filter(row -> (pad || row.size() >= width) && row.stream().noneMatch(FooterDetector::isLabel))
                .toList();
        int dated = IntStream.range(0, width)
                .filter(column -> isUsual(plain, column, DateCellConverter::isDate))
                .findFirst()
                .orElse(-1);
        this.dates = dated >= 0;
        this.anchor = dates ? dated : isUsual(plain, 0, Header::isNumber) ? 0 : -1;
        this.usual = plain.stream()
                .filter(row -> anchor < 0 || isAnchor(cell(row, anchor)))
                .mapToInt(Cells::filled)
                .min()
                .orElse(0);
        this.records = plain.size();
    }

    private static Set<String> words(String list) {
        return Set.of(list.split(" ", -1));
    }

    /** Whether at least half of the rows have such a cell in a column. */
    private static boolean isUsual(List<List<String>> rows, int column, Predicate<String> kind) {
        long count = rows.stream().filter(row -> kind.test(cell(row, column))).count();
        return count > 0 && 2 * count >= rows.size();
    }

    private static String cell(List<String> row, int column) {
        return column < row.size() ? row.get(column) : "";
    }

    private boolean isAnchor(String cell) {
        return dates ? DateCellConverter.isDate(cell) : Header.isNumber(cell);
    }

    /** @param inFooter whether the row before did not look like a record */
    RowKind classify(DelimitedInput row, boolean inFooter) {
        if (row.problem() != null || row.end(row.count() - 1) - row.start(0) > ROW_BYTES_MAX || isPlainRecord(row)) {
            return RowKind.RECORD;
        }
        List<String> cells = Cells.of(row);
        boolean label = cells.stream().anyMatch(FooterDetector::isLabel);
        boolean tooShort = cells.size() < width && !pad;
        int filled = Cells.filled(cells);
        if (anchor < 0) {
            boolean sum = label && records > 1 && cells.stream().anyMatch(NumberCellConverter::isNumber);
            return footerIf(sum || tooShort && (label || inFooter || isSentence(cells)));
        }
        String own = cell(cells, anchor);
        if (isAnchor(own)) {
            return footerIf(label && filled < usual || tooShort && inFooter);
        }
        if (label || mentionsTotal(own)) {
            return dates ? RowKind.TOTAL : RowKind.FOOTER;
        }
        if (tooShort) {
            return footerIf(anchor < cells.size() || inFooter || filled == 1);
        }
        long texts = cells.stream()
                .filter(cell -> !cell.isBlank() && !NumberCellConverter.isNumber(cell))
                .count();
        boolean unnamedSum = texts == 0 && cells.get(0).isBlank();
        boolean namedSum = texts == 1 && dates && !own.isBlank();
        boolean remark = isSentence(cells) && (anchor == 0 || usual > 3);
        return footerIf(filled < usual && (inFooter || unnamedSum || namedSum || remark));
    }

    private static RowKind footerIf(boolean footer) {
        return footer ? RowKind.FOOTER : RowKind.RECORD;
    }

    /** Recognizes nearly all records without decoding their cells. */
    private boolean isPlainRecord(DelimitedInput row) {
        int filled = 0;
        int first = 0;
        for (int i = row.count() - 1; i >= 0; i--) {
            if (row.start(i) < row.end(i)) {
                filled++;
                first = i;
            }
        }
        if (row.count() < width || filled < usual) {
            return false;
        }
        if (anchor < 0) {
            return !isLabel(String.valueOf(row.text(first)));
        }
        return row.start(anchor) < row.end(anchor) && Character.isDigit(row.array()[row.start(anchor)]);
    }

    /** Whether the row has only one cell, with several words. */
    private static boolean isSentence(List<String> cells) {
        return Cells.filled(cells) == 1
                && cells.stream().anyMatch(cell -> cell.strip().contains(" "));
    }

    /** Whether a cell names a total, and has no other words. */
    static boolean isLabel(String cell) {
        boolean total = false;
        for (Matcher words = WORD.matcher(cell); words.find(); ) {
            String word = words.group().toLowerCase(Locale.ROOT);
            if (TOTALS.contains(word)) {
                total = true;
            } else if (!BESIDE.contains(word)) {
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
