package io.blockdb.imports.rows;

import io.blockdb.base.Utf8;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the separator and the header of a CSV or TSV file from its beginning.
 *
 * <p>It does not guess. The header must have the columns that the user named. A file that can be read in two ways is
 * refused, and the message names the option that decides.
 */
public final class DialectDetector {
    /** How many rows are examined: more than the titles above a header have. */
    private static final int ROWS_MAX = 100;

    private static final String EXPORT_HEADER = "type\ttable\tkey\tvalue\tencoding\texpires_at";

    /**
     * What the user said about the table.
     *
     * @param separator null: one of {@link Dialect#SEPARATORS}
     * @param usual the usual separator of the format
     * @param escapes whether fields have escapes instead of quotes
     * @param headerLine the line with the names of the columns; 0: find it
     * @param columns the names of the columns; null: the file has a header
     * @param pad whether rows may lack fields at their end
     */
    record Shape(
            @Nullable Character separator,
            char usual,
            boolean escapes,
            long headerLine,
            @Nullable List<String> columns,
            boolean pad) {}

    /**
     * The table.
     *
     * @param line the number of the header's line; 0: there is no header
     * @param offset where the rows begin, in bytes
     * @param lines how many lines end before the rows
     * @param body the cells of the first rows
     */
    public record Table(Dialect dialect, Header header, long line, long offset, long lines, List<List<String>> body) {}

    record Row(List<String> cells, @Nullable String problem, long line, long offset, long lines) {
        /** How many cells are not empty. */
        long filled() {
            return Cells.filled(cells);
        }

        /** The row without empty cells beyond a width. */
        Row trimmed(int width) {
            boolean longer = cells.size() > width && Cells.filled(cells.subList(width, cells.size())) == 0;
            return longer ? new Row(cells.subList(0, width), problem, line, offset, lines) : this;
        }

        /** Whether a cell is a number or a date. In a header, none is. */
        boolean hasNumbers() {
            return cells.stream().anyMatch(Header::isNumber);
        }

        /** Whether no cell is an amount, a date or a time in any notation. */
        boolean hasOnlyWords() {
            return cells.stream().noneMatch(Cells::isFigure);
        }

        /** How many cells are usual names of columns. */
        long usualNames() {
            return cells.stream().filter(HeaderCheck::isUsualName).count();
        }
    }

    private final byte[] head;
    private final Shape shape;
    private final Predicate<Header> wanted;

    /** Where the search begins, in bytes. */
    private long offset;

    private long lines;
    private @Nullable Character separator;

    /**
     * @param head the beginning of the file, up to the end of a line
     * @param wanted whether a header has the columns that the user named
     */
    DialectDetector(byte[] head, Shape shape, Predicate<Header> wanted) {
        this.head = head;
        this.shape = shape;
        this.wanted = wanted;
        this.separator = shape.separator();
    }

    /** @throws UsageException if there is no table, or if it can be read in two ways */
    Table find() throws IOException {
        readSeparatorLine();
        if (line(offset).equals(EXPORT_HEADER) && (separator == null || separator == '\t')) {
            return exported();
        }
        if (shape.headerLine() > 0) {
            skipToLine(shape.headerLine());
        }
        List<String> columns = shape.columns();
        if (columns != null) {
            return withoutHeader(columns);
        }
        if (wanted.test(Header.of(List.of(), false))) {
            return checked(byShape());
        }
        for (Dialect dialect : dialects()) {
            Table found = find(dialect);
            if (found != null) {
                return checked(found);
            }
        }
        refuseDoubtful();
        return likeliest();
    }

    private Table checked(Table table) throws IOException {
        if (shape.headerLine() == 0) {
            TitleCheck.require(table, rows(table.dialect()));
        }
        return table;
    }

    /** Refuses a file in which a later row has the named columns. That row may be the header, or data. */
    private void refuseDoubtful() throws IOException {
        for (Dialect dialect : dialects()) {
            for (Row row : rows(dialect)) {
                if (row.problem() == null && !row.hasNumbers() && wanted.test(Header.of(row.cells(), shape.pad()))) {
                    throw new UsageException("the first row does not have the columns that you named, but line "
                            + row.line() + " does: if that is the header, add --header-line " + row.line());
                }
            }
        }
    }

    /** A table that {@code export} wrote. Refuses it if another program may have changed its cells. */
    private Table exported() throws IOException {
        List<Row> rows = rows(Dialect.EXPORTED_TSV);
        boolean changed = head[(int) rows.get(0).offset() - 1] == '\n'
                && head[(int) rows.get(0).offset() - 2] == '\r';
        if (changed && !shape.escapes()) {
            for (Row row : rows) {
                if (row.cells().stream().anyMatch(cell -> cell.startsWith("\""))) {
                    throw new UsageException(
                            "line " + row.line() + ": another program saved this export and may have put"
                                    + " the cell in quotes; --escapes treats quotes as part of the cell, and an export as CSV avoids this"
                                    + " problem");
                }
            }
        }
        return table(Dialect.EXPORTED_TSV, rows.get(0), List.of());
    }

    /** Reads the separator from Excel's first line {@code sep=;}, which is not a row. */
    private void readSeparatorLine() {
        String first = line(0).replace("\"", "");
        if (first.length() == 5 && first.regionMatches(true, 0, "sep=", 0, 4)) {
            separator = separator == null ? Character.valueOf(first.charAt(4)) : separator;
            skipToLine(2);
        }
    }

    /** The text of the line that begins at an offset. */
    private String line(long begin) {
        int from = (int) begin;
        if (from == 0 && head.length >= 3 && head[0] == (byte) 0xef && head[1] == (byte) 0xbb) {
            from = 3;
        }
        int to = from;
        while (to < head.length && head[to] != '\n' && head[to] != '\r') {
            to++;
        }
        return String.valueOf(Utf8.decode(head, from, to - from));
    }

    private void skipToLine(long number) {
        int at = (int) offset;
        while (lines + 1 < number && at < head.length) {
            boolean both = head[at] == '\r' && at + 1 < head.length && head[at + 1] == '\n';
            if (head[at] == '\n' || head[at] == '\r') {
                lines++;
            }
            at += both ? 2 : 1;
        }
        offset = at;
    }

    /** The possible dialects of the file, the usual one first. */
    private List<Dialect> dialects() throws IOException {
        List<Character> separators = new ArrayList<>();
        if (separator != null) {
            separators.add(separator);
        } else {
            separators.add(shape.usual());
            Dialect.SEPARATORS.stream().filter(each -> each != shape.usual()).forEach(separators::add);
        }
        List<Dialect> dialects = new ArrayList<>();
        for (char each : separators) {
            Dialect dialect = new Dialect((byte) each, shape.escapes(), false);
            dialects.add(
                    each != ' ' && isSpaced(rows(dialect)) ? new Dialect((byte) each, shape.escapes(), true) : dialect);
        }
        return dialects;
    }

    /** Whether a blank follows each separator in the first row that has separators. */
    private static boolean isSpaced(List<Row> rows) {
        for (Row row : rows) {
            List<String> cells = row.cells();
            if (cells.size() > 1) {
                return cells.subList(1, cells.size()).stream().allMatch(cell -> cell.startsWith(" "));
            }
        }
        return false;
    }

    private List<Row> rows(Dialect dialect) throws IOException {
        List<Row> rows = new ArrayList<>();
        try (DelimitedInput input = new DelimitedInput(new ByteArrayInputStream(head), dialect)) {
            if (offset > 0) {
                input.skipTo(offset, lines);
            }
            while (rows.size() < ROWS_MAX && input.next()) {
                List<String> cells = Cells.of(input);
                Row row = new Row(cells, input.problem(), input.line(), input.offset(), input.linesEnded());
                if (row.problem() != null || cells.stream().anyMatch(cell -> !cell.isBlank())) {
                    rows.add(row);
                }
            }
        }
        return rows;
    }

    /** The table whose header has the named columns; null if there is none. */
    private @Nullable Table find(Dialect dialect) throws IOException {
        List<Row> rows = rows(dialect);
        int found = -1;
        for (int i = 0; i < rows.size(); i++) {
            Row row = rows.get(i);
            int width = row.cells().size();
            boolean other = found < 0 || width != rows.get(found).cells().size();
            if (other && canBeHeader(rows, i) && wanted.test(Header.of(row.cells(), shape.pad()))) {
                if (found >= 0 && !isBody(rows.subList(i + 1, rows.size()), width)) {
                    throw twoHeaders(rows.get(found), row);
                }
                found = i;
            }
            if (shape.headerLine() > 0) {
                break;
            }
        }
        return found < 0 ? null : table(dialect, rows.get(found), rows.subList(found + 1, rows.size()));
    }

    /**
     * Whether a row may be the header. The first row always may. A later one may if it has no numbers, another row
     * follows, and all rows before it have fewer cells, as titles do.
     */
    private static boolean canBeHeader(List<Row> rows, int index) {
        Row row = rows.get(index);
        if (row.problem() != null || index == 0) {
            return row.problem() == null;
        }
        return !row.hasNumbers()
                && rows.subList(0, index).stream().allMatch(before -> before.filled() < row.filled())
                && index + 1 < rows.size()
                && rows.get(index + 1).cells().size() >= Math.min(2, row.cells().size());
    }

    /** Whether there are rows, and all have this number of cells. */
    private static boolean isBody(List<Row> rows, int width) {
        return !rows.isEmpty() && rows.stream().allMatch(row -> row.cells().size() == width);
    }

    /**
     * The rows without the shorter ones at the end, which may be a footer, and without separators after their cells.
     */
    private static List<Row> records(List<Row> rows, int width) {
        int end = rows.size();
        while (end > 0 && rows.get(end - 1).cells().size() < width) {
            end--;
        }
        return rows.subList(0, end).stream().map(row -> row.trimmed(width)).toList();
    }

    /** @param body the first rows after the header */
    private Table table(Dialect dialect, Row row, List<Row> body) {
        List<List<String>> cells = body.stream().map(Row::cells).toList();
        Header header = Header.of(row.cells(), shape.pad()).fitted(cells);
        return new Table(dialect, header, row.line(), row.offset(), row.lines(), cells);
    }

    /** The table whose first row looks most like a header. The caller's message then names the missing columns. */
    private Table likeliest() throws IOException {
        Table likeliest = null;
        for (Dialect dialect : dialects()) {
            List<Row> rows = rows(dialect);
            if (rows.isEmpty()) {
                throw new UsageException("line " + (lines + 1)
                        + ": expected a row with the names of the columns, found the end of the input");
            }
            Row row = rows.stream()
                    .filter(each -> each.problem() != null || each.filled() > 1)
                    .findFirst()
                    .orElse(rows.get(0));
            if (row.problem() != null) {
                if (likeliest == null && separator != null) {
                    throw new UsageException("line " + row.line() + ": " + row.problem());
                }
                continue;
            }
            if (likeliest == null
                    || row.cells().size() > likeliest.header().names().size()) {
                likeliest = table(dialect, row, List.of());
            }
        }
        if (likeliest == null) {
            Row first = rows(dialects().get(0)).get(0);
            throw new UsageException("line " + first.line() + ": " + first.problem());
        }
        return likeliest;
    }

    /** The table if the user named no column: only one separator may divide all rows into equally many cells. */
    private Table byShape() throws IOException {
        List<Table> fitting = new ArrayList<>();
        List<Table> possible = new ArrayList<>();
        boolean plain = true;
        for (Dialect dialect : dialects()) {
            List<Row> rows = rows(dialect);
            if (rows.isEmpty()) {
                return likeliest();
            }
            Row first = rows.get(0);
            int width = first.cells().size();
            List<Row> body = rows.subList(1, rows.size());
            boolean fullest = body.stream().allMatch(row -> row.filled() <= first.filled());
            if (width > 1 && (shape.headerLine() > 0 || fullest && isBody(rows, width))) {
                fitting.add(table(dialect, first, body));
            } else if (width > 1 && fullest && isBody(records(body, width), width)) {
                possible.add(table(dialect, first, body));
            }
            plain &= isBody(rows, 1);
        }
        fitting = fitting.isEmpty() ? possible : fitting;
        if (fitting.isEmpty() && !plain && shape.headerLine() == 0) {
            fitting = withBlankCells();
        }
        if (fitting.size() > 1) {
            throw doubtful(fitting.get(0).dialect(), fitting.get(1).dialect());
        }
        if (!fitting.isEmpty()) {
            return fitting.get(0);
        }
        Dialect usual = dialects().get(0);
        List<Row> rows = rows(usual);
        return plain ? table(usual, rows.get(0), rows.subList(1, rows.size())) : likeliest();
    }

    /**
     * The tables whose first row has as many cells as the others, but more blank ones. That row is a padded title, or a
     * header with unnamed columns.
     */
    private List<Table> withBlankCells() throws IOException {
        List<Table> tables = new ArrayList<>();
        for (Dialect dialect : dialects()) {
            List<Row> rows = rows(dialect);
            int width = rows.get(0).cells().size();
            if (width > 1 && isBody(records(rows, width), width)) {
                int header = afterTitles(rows);
                tables.add(table(dialect, rows.get(header), rows.subList(header + 1, rows.size())));
            }
        }
        if (tables.isEmpty()) {
            throw new UsageException("the first row does not have as many cells as the others, and you named no column:"
                    + " name the line of the header with --header-line");
        }
        return tables;
    }

    /**
     * The index of the header. A title fills at most half as many cells as the fullest row, and a header fills more.
     *
     * @throws UsageException if another row may be the header too
     */
    private static int afterTitles(List<Row> rows) {
        long fullest = rows.stream().mapToLong(Row::filled).max().orElseThrow();
        int index = 0;
        while (2 * rows.get(index).filled() <= fullest) {
            index++;
        }
        Row header = rows.get(index);
        for (Row later : rows.subList(index + 1, rows.size())) {
            if (later.filled() > header.filled() && later.hasOnlyWords()) {
                throw twoHeaders(header, later);
            }
        }
        if (index > 0 && (!header.hasOnlyWords() || index == rows.size() - 1)) {
            throw new UsageException("line " + rows.get(index - 1).line() + " can be a title or the header: confirm the"
                    + " header with --header-line " + rows.get(index - 1).line()
                    + ", or name the columns of a file without a header with --columns");
        }
        if (index > 0 && mayLeaveColumnsUnnamed(rows.get(index - 1), rows.subList(index, rows.size()))) {
            throw twoHeaders(rows.get(index - 1), header);
        }
        return index;
    }

    /** Whether a row with few cells may be the header, because nothing shows that the next one is. */
    private static boolean mayLeaveColumnsUnnamed(Row row, List<Row> below) {
        return row.filled() > 1
                && row.hasOnlyWords()
                && (row.usualNames() > below.get(0).usualNames()
                        || below.stream().allMatch(Row::hasOnlyWords));
    }

    static UsageException twoHeaders(Row one, Row other) {
        return new UsageException("line " + one.line() + " and line " + other.line()
                + " can both be the header: name the right one with --header-line");
    }

    private static UsageException doubtful(Dialect one, Dialect other) {
        return new UsageException("the columns can be separated by " + one.separatorName() + " or by "
                + other.separatorName() + ": name the right one with --separator");
    }

    /** The table if the user gave all column names: only one separator may divide the rows into that many cells. */
    private Table withoutHeader(List<String> columns) throws IOException {
        if (shape.headerLine() > 0) {
            skipToLine(shape.headerLine() + 1);
        }
        List<Dialect> fitting = new ArrayList<>();
        List<Dialect> possible = new ArrayList<>();
        Row first = null;
        for (Dialect dialect : dialects()) {
            List<Row> rows = rows(dialect);
            if (rows.isEmpty()) {
                break;
            }
            if (rows.get(0).cells().equals(columns)) {
                throw new UsageException(
                        "line " + rows.get(0).line() + " already has these names: leave out --columns");
            }
            first = first == null ? rows.get(0) : first;
            if (isBody(rows, columns.size())) {
                fitting.add(dialect);
            } else if (rows.stream()
                    .anyMatch(row -> row.trimmed(columns.size()).cells().size() == columns.size())) {
                possible.add(dialect);
            }
        }
        fitting = fitting.isEmpty() ? possible : fitting;
        if (first != null && fitting.isEmpty() && !shape.pad()) {
            throw new UsageException("--columns names " + CountFormat.format(columns.size(), "column") + ", but line "
                    + first.line() + " has " + Math.max(1, first.cells().size())
                    + (separator == null ? " (set the character between them with --separator)" : ""));
        }
        if (fitting.size() > 1 && columns.size() > 1) {
            throw doubtful(fitting.get(0), fitting.get(1));
        }
        Dialect dialect = fitting.isEmpty() ? dialects().get(0) : fitting.get(0);
        return table(dialect, new Row(columns, null, 0, offset, lines), rows(dialect));
    }
}
