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
 * The names of a file's columns.
 *
 * @param names all different: a repeated name has a number appended
 * @param cells the names as the file has them, so some may be empty or the same
 * @param repeated the names that several columns have
 * @param named the number of columns up to the last one with a name
 * @param pad whether rows may lack fields at their end, or have further empty ones
 * @param widthMax the most fields of a row, if those without a column are empty
 */
public record Header(
        List<String> names, List<String> cells, Set<String> repeated, int named, boolean pad, int widthMax) {
    /** Makes a header of the cells in a file. Blanks around the names are removed. */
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
     * Allows for separators at the end of the rows. An unquoted separator in a cell looks the same if the last column
     * is empty, but it moves cells to other columns. So if that column can be empty, a row may have only as many fields
     * as most rows have.
     *
     * @param body the first rows after the header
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

    /** The names, followed by columns without a name. */
    private List<String> widened(int width) {
        List<String> all = new ArrayList<>(names.subList(0, named));
        while (all.size() < width) {
            all.add("");
        }
        return of(all, pad).names;
    }

    /** Whether there is a column with this name. */
    boolean has(String name) {
        return find(name) >= 0;
    }

    /**
     * The index of a column, or -1. Ignores letter case and blanks around the name, unless several columns then match.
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

    /** Joins letters and their accents to one character, because macOS separates them. */
    private static String composed(String name) {
        return Normalizer.normalize(name, Normalizer.Form.NFC);
    }

    /**
     * The index of a column.
     *
     * @param option the option that names the column, for the message
     * @throws UsageException if there is no column with this name, or more than one
     */
    int index(String option, String name) {
        int index = find(name);
        if (index < 0) {
            throw new UsageException(option + ": there is no column '" + name + "'" + instead(name));
        }
        if (repeated.contains(names.get(index))) {
            throw new UsageException(option + ": two columns have the name '" + names.get(index)
                    + "'; --header-line and --columns together give the columns other names");
        }
        return index;
    }

    private String instead(String name) {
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

    /** Whether a cell is a number, a date or a time, and so probably not a name. */
    static boolean isNumber(String cell) {
        return cell.strip().matches("[-+]?[0-9]+(?:[.,:/-][0-9]+){0,20}");
    }

    /**
     * Checks that a row has as many fields as the header.
     *
     * @throws UsageException if it does not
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
