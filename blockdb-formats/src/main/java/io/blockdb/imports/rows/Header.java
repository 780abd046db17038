package io.blockdb.imports.rows;

import io.blockdb.base.Spelling;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The column names of a CSV or TSV file.
 *
 * @param names the unique column names; a repeated name has a suffix such as {@code _2}
 * @param cells the names as written in the file, which may be empty or repeated
 * @param repeated the names that occur more than once in the file
 * @param named the number of columns up to and including the last one that has a name
 * @param pad whether rows may omit trailing fields, or have extra empty ones
 * @param widthMax the maximum number of fields in a row, provided that the fields beyond the header are empty
 */
public record Header(
        List<String> names, List<String> cells, Set<String> repeated, int named, boolean pad, int widthMax) {
    /**
     * Creates a header from the cells of a header row. It strips the white space around names, and makes repeated names
     * unique.
     */
    static Header of(List<String> cells, boolean pad) {
        List<String> names = new ArrayList<>();
        Set<String> known = new HashSet<>();
        Map<String, Integer> repeated = new HashMap<>();
        int named = 0;
        for (String cell : cells) {
            String name = cell.strip();
            if (!name.isEmpty()) {
                named = names.size() + 1;
            }
            String distinct = name;
            while (!known.add(distinct)) {
                distinct = name + "_" + repeated.merge(name, 2, (number, two) -> number + 1);
            }
            names.add(distinct);
        }
        return new Header(
                List.copyOf(names),
                cells.stream().map(String::strip).toList(),
                Set.copyOf(repeated.keySet()),
                named,
                pad,
                names.size());
    }

    /**
     * Returns a copy of this header that tolerates trailing separators in data rows, as far as the sample rows show
     * that to be safe. The risk is an unquoted separator inside a cell, which shifts the later cells into the wrong
     * columns. If the last column can be empty, such a row looks as if it only had a trailing separator. In that case a
     * row may only have as many fields as most sample rows have.
     *
     * @param body the first data rows after the header
     */
    Header fitted(List<List<String>> body) {
        int width = names.size();
        List<List<String>> whole =
                body.stream().filter(row -> row.size() >= named).toList();
        List<Integer> longer = whole.stream()
                .filter(row -> row.size() > width && Cells.filled(row.subList(width, row.size())) == 0)
                .map(List::size)
                .sorted()
                .toList();
        boolean most = !longer.isEmpty() && 2 * longer.size() >= whole.size();
        boolean all = most && longer.size() == body.size() && longer.get(0).equals(longer.get(longer.size() - 1));
        boolean lastFilled =
                named > 0 && whole.stream().noneMatch(row -> row.get(named - 1).isBlank());
        int max = lastFilled ? Integer.MAX_VALUE : most ? longer.get(longer.size() / 2) : width;
        return new Header(all ? widened(longer.get(0)) : names, cells, repeated, named, pad, max);
    }

    /** Returns the column names, extended with unnamed columns to the given width. */
    private List<String> widened(int width) {
        List<String> all = new ArrayList<>(names.subList(0, named));
        while (all.size() < width) {
            all.add("");
        }
        return of(all, pad).names;
    }

    /** Returns whether the name identifies a column, either exactly or ignoring case and surrounding white space. */
    boolean has(String name) {
        return find(name) >= 0;
    }

    /**
     * Returns the index of the named column, or -1. If there is no exact match, case and surrounding white space are
     * ignored, provided that only one column then matches.
     */
    private int find(String name) {
        int exact = names.indexOf(name);
        if (exact >= 0) {
            return exact;
        }
        int found = -1;
        for (int i = 0; i < named; i++) {
            if (composed(names.get(i)).equalsIgnoreCase(composed(name.strip()))) {
                if (found >= 0) {
                    return -1;
                }
                found = i;
            }
        }
        return found;
    }

    /** Normalises a name to Unicode NFC, because macOS writes accented letters in decomposed form. */
    private static String composed(String name) {
        return Normalizer.normalize(name, Normalizer.Form.NFC);
    }

    /**
     * Returns the index of the named column.
     *
     * @param option the option that refers to the column, for the error message
     * @throws UsageException if no column has this name, or several do
     */
    int index(String option, String name) {
        int index = find(name);
        if (index < 0) {
            throw new UsageException(option + ": there is no column '" + name + "'" + missingColumnHint(name));
        }
        if (repeated.contains(names.get(index))) {
            throw new UsageException(option + ": two columns have the name '" + names.get(index)
                    + "'; --header-line and --columns together give the columns other names");
        }
        return index;
    }

    private String missingColumnHint(String name) {
        String nearest = Spelling.nearest(name, names);
        if (nearest != null) {
            return " (did you mean '" + nearest + "'?)";
        }
        String only = names.get(0);
        if (named == 1 && !only.chars().allMatch(c -> Character.isLetterOrDigit(c) || c == '_')) {
            return "; the whole header is one column, '" + only
                    + "': set the character between columns with --separator";
        }
        String found = "; the columns are " + String.join(", ", names.subList(0, named));
        return names.stream().anyMatch(Header::isNumber)
                ? found + ". If the file has no header, --columns names them"
                : found;
    }

    /**
     * Returns whether a cell is a number, a date or a time in plain digits and punctuation, and so probably not a
     * column name.
     */
    static boolean isNumber(String cell) {
        return cell.strip().matches("[-+]?[0-9]+(?:[.,:/-][0-9]+){0,20}");
    }

    /**
     * Checks that a row has an acceptable number of fields. If the row may omit trailing fields, the missing ones are
     * added as empty.
     *
     * @throws UsageException if the row has too few or too many fields
     */
    void check(DelimitedInput row) {
        int found = row.count();
        if (found == names.size()) {
            return;
        }
        if (found < names.size() && (pad || found >= named)) {
            row.pad(names.size());
            return;
        }
        boolean emptyRest = found > names.size() && row.isBlankFrom(names.size());
        if (emptyRest && (pad || found <= widthMax)) {
            return;
        }
        throw new UsageException("expected " + CountFormat.format(named, "field") + " as in the header, found " + found
                + (row.lastLine() > row.line() ? " up to line " + row.lastLine() : "")
                + (found < named ? " (--pad treats missing ones as empty)" : "")
                + (emptyRest ? " (if no cell lacks its quotes, --pad ignores the empty ones at the end)" : ""));
    }
}
