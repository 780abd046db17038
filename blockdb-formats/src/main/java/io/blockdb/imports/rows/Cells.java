package io.blockdb.imports.rows;

import java.util.ArrayList;
import java.util.List;

/** The cells of a row as texts. */
final class Cells {
    private static final int SHOWN_MAX = 60;

    private Cells() {}

    /** The cells of the current row; none if it is malformed. */
    static List<String> of(DelimitedInput row) {
        List<String> cells = new ArrayList<>();
        for (int i = 0; row.problem() == null && i < row.count(); i++) {
            cells.add(String.valueOf(row.text(i)));
        }
        return cells;
    }

    /** How many cells are not blank. */
    static int filled(List<String> cells) {
        return (int) cells.stream().filter(cell -> !cell.isBlank()).count();
    }

    /** Replaces non-breaking and narrow spaces by plain ones, and removes those around the text. */
    static String plain(String cell) {
        return cell.replace('\u00a0', ' ')
                .replace('\u202f', ' ')
                .replace('\u2007', ' ')
                .replace('\u2009', ' ')
                .strip();
    }

    /** Whether a cell looks like an amount, a date or a time, in any notation. */
    static boolean isFigure(String cell) {
        return NumberCellConverter.isNumber(cell) || DateCellConverter.isDate(cell) || Header.isNumber(cell);
    }

    /** The beginning of a text in quotes, for a message. */
    static String shown(String text) {
        return "'" + (text.length() <= SHOWN_MAX ? text : text.substring(0, SHOWN_MAX) + "...") + "'";
    }
}
