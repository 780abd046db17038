package io.blockdb.imports.rows;

import java.util.ArrayList;
import java.util.List;

/** Helper methods for the cells of a CSV or TSV row, represented as strings. */
final class Cells {
    private static final int SHOWN_MAX = 60;

    private Cells() {}

    /** Returns the cells of the input's current row, or an empty list if the row is malformed. */
    static List<String> of(DelimitedInput row) {
        List<String> cells = new ArrayList<>();
        for (int i = 0; row.problem() == null && i < row.count(); i++) {
            cells.add(String.valueOf(row.text(i)));
        }
        return cells;
    }

    /** Returns the number of cells that are not blank. */
    static int filled(List<String> cells) {
        return (int) cells.stream().filter(cell -> !cell.isBlank()).count();
    }

    /** Replaces non-breaking and narrow spaces with ordinary ones, and strips leading and trailing white space. */
    static String plain(String cell) {
        return cell.replace('\u00a0', ' ')
                .replace('\u202f', ' ')
                .replace('\u2007', ' ')
                .replace('\u2009', ' ')
                .strip();
    }

    /** Returns whether a cell looks like an amount, a date or a time, in any notation. */
    static boolean isFigure(String cell) {
        return NumberCellConverter.isNumber(cell) || DateCellConverter.isDate(cell) || Header.isNumber(cell);
    }

    /** Returns the text in single quotes for an error message, truncated to 60 characters. */
    static String shown(String text) {
        return "'" + (text.length() <= SHOWN_MAX ? text : text.substring(0, SHOWN_MAX) + "...") + "'";
    }
}
