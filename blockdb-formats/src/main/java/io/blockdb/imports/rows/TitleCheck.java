package io.blockdb.imports.rows;

import io.blockdb.imports.rows.DialectDetector.Row;
import io.blockdb.imports.rows.DialectDetector.Table;
import io.blockdb.text.UsageException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks the border between the titles of a file and its table, if the user has not named the header's line. Records
 * that pass for titles would be lost. A title that passes for the header would give each cell a wrong name.
 */
final class TitleCheck {
    /** Banks write titles as a name and a value, and up to this many of them look alike. */
    private static final int ALIKE_TITLES_MAX = 9;

    /** How many rows below the supposed header are examined for a better one. */
    private static final int LATER_HEADERS = 5;

    private enum Kind {
        BLANK,
        WORD,
        FIGURE
    }

    private TitleCheck() {}

    /**
     * @param rows the first rows of the file, without the blank ones
     * @throws UsageException if the titles may be another table, or the header may be a title
     */
    static void require(Table table, List<Row> rows) {
        int header =
                (int) rows.stream().filter(row -> row.line() < table.line()).count();
        if (areTable(rows.subList(0, header))) {
            throw new UsageException("lines " + rows.get(0).line() + " to "
                    + rows.get(header - 1).line()
                    + " look like another table, which would be left out: give each table a file of its own, or import"
                    + " only the second one with --header-line " + table.line());
        }
        for (int i = header + 1; i < Math.min(rows.size(), header + 1 + LATER_HEADERS); i++) {
            Row later = rows.get(i);
            if (later.hasOnlyWords()
                    && later.usualNames() > Math.max(1, rows.get(header).usualNames())
                    && !rows.subList(i + 1, rows.size()).stream().allMatch(Row::hasOnlyWords)) {
                throw DialectDetector.twoHeaders(rows.get(header), later);
            }
        }
    }

    /**
     * Whether many rows have cells of the same kinds, or two wide ones with figures follow a row that can be their
     * header.
     */
    private static boolean areTable(List<Row> titles) {
        Map<List<Kind>, Integer> alike = new HashMap<>();
        for (int i = 0; i < titles.size(); i++) {
            Row row = titles.get(i);
            if (row.filled() > 1 && alike.merge(kinds(row), 1, Integer::sum) > ALIKE_TITLES_MAX) {
                return true;
            }
            if (i >= 2
                    && isRecordBelow(titles.get(i - 2), titles.get(i - 1))
                    && isRecordBelow(titles.get(i - 2), row)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isRecordBelow(Row header, Row row) {
        return header.hasOnlyWords() && !row.hasOnlyWords() && row.filled() > 2 && row.filled() <= header.filled();
    }

    private static List<Kind> kinds(Row row) {
        List<Kind> kinds = new ArrayList<>();
        for (String cell : row.cells()) {
            kinds.add(cell.isBlank() ? Kind.BLANK : Cells.isFigure(cell) ? Kind.FIGURE : Kind.WORD);
        }
        return kinds;
    }
}
