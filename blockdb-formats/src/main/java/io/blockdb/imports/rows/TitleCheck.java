package io.blockdb.imports.rows;

import io.blockdb.imports.rows.DialectDetector.Row;
import io.blockdb.imports.rows.DialectDetector.Table;
import io.blockdb.text.UsageException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks the detected boundary between a file's title rows and its table, when the user has not specified the header
 * line. Records mistaken for titles would be lost, and a title mistaken for the header would give every column a wrong
 * name.
 */
final class TitleCheck {
    /**
     * The maximum number of title rows with the same pattern of cells; more are taken to be a table. Bank statements
     * start with several similar rows that each have a name and a value.
     */
    private static final int ALIKE_TITLES_MAX = 9;

    /** The number of rows below the detected header that are examined for a more plausible header. */
    private static final int LATER_HEADERS = 5;

    private enum Kind {
        BLANK,
        WORD,
        FIGURE
    }

    private TitleCheck() {}

    /**
     * Checks that the rows above the detected header are only titles, and that no row just below it is a more plausible
     * header.
     *
     * @param rows the first non-blank rows of the file
     * @throws UsageException if the titles could be another table, or the header could be a title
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
     * Returns whether the supposed title rows look like a table of their own. They do if many have the same pattern of
     * cells, or if a header-like row is followed by two wide rows with numbers or dates.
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
