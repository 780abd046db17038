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
 * Detects the separator and the header row of a CSV or TSV file from its first rows.
 *
 * <p>The detector does not guess. The header must contain the columns that the user's options refer to. An ambiguous
 * file is rejected, with a message that names the option that resolves the ambiguity.
 */
public final class DialectDetector {
    /**
     * The maximum number of rows examined. This is more than the number of title rows that real files have above their
     * header.
     */
    private static final int ROWS_MAX = 100;

    private static final String EXPORT_HEADER = "type\ttable\tkey\tvalue\tencoding\texpires_at";

    /**
     * The user's options that describe the file's layout.
     *
     * @param separator the separator, or null to detect one of {@link Dialect#SEPARATORS}
     * @param usual the default separator of the file's format, which is tried first
     * @param escapes whether fields use backslash escapes instead of quotes
     * @param headerLine the 1-based line number of the header, or 0 to detect it
     * @param columns the column names, or null to take them from the file's header
     * @param pad whether rows may omit trailing fields
     */
    record Shape(
            @Nullable Character separator,
            char usual,
            boolean escapes,
            long headerLine,
            @Nullable List<String> columns,
            boolean pad) {}

    /**
     * The detected layout of the file: its dialect, its header, and where its data rows start.
     *
     * @param line the 1-based line number of the header, or 0 if the user supplied the column names
     * @param offset the byte offset at which the data rows start
     * @param lines the number of lines before the data rows
     * @param body the cells of the first data rows, as a sample
     */
    public record Table(Dialect dialect, Header header, long line, long offset, long lines, List<List<String>> body) {}

    record Row(List<String> cells, @Nullable String problem, long line, long offset, long lines) {
        /** Returns the number of cells that are not blank. */
        long filled() {
            return Cells.filled(cells);
        }

        /**
         * Returns this row truncated to {@code width} cells if all further cells are blank, and otherwise unchanged.
         */
        Row trimmed(int width) {
            boolean longer = cells.size() > width && Cells.filled(cells.subList(width, cells.size())) == 0;
            return longer ? new Row(cells.subList(0, width), problem, line, offset, lines) : this;
        }

        /**
         * Returns whether any cell is a number or a date in plain digits, which suggests that the row is not a header.
         */
        boolean hasNumbers() {
            return cells.stream().anyMatch(Header::isNumber);
        }

        /** Returns whether no cell looks like an amount, a date or a time, in any notation. */
        boolean hasOnlyWords() {
            return cells.stream().noneMatch(Cells::isFigure);
        }

        /** Returns the number of cells that are common column names, such as "id" or "date". */
        long usualNames() {
            return cells.stream().filter(HeaderCheck::isUsualName).count();
        }
    }

    private final byte[] head;
    private final Shape shape;
    private final Predicate<Header> hasWantedColumns;

    /**
     * The byte offset at which detection starts: after any {@code sep=} line, and after the lines above an explicitly
     * given header line.
     */
    private long offset;

    private long lines;
    private @Nullable Character separator;

    /**
     * Creates a detector for one file.
     *
     * @param head the start of the file, up to the end of a line
     * @param hasWantedColumns tests whether a header contains the columns that the user's options refer to
     */
    DialectDetector(byte[] head, Shape shape, Predicate<Header> hasWantedColumns) {
        this.head = head;
        this.shape = shape;
        this.hasWantedColumns = hasWantedColumns;
        this.separator = shape.separator();
    }

    /**
     * Detects the file's dialect and header.
     *
     * @throws UsageException if the file contains no table, or is ambiguous
     */
    Table find() throws IOException {
        readSeparatorLine();
        if (line(offset).equals(EXPORT_HEADER) && (separator == null || separator == '\t')) {
            return exportedTable();
        }
        if (shape.headerLine() > 0) {
            skipToLine(shape.headerLine());
        }
        List<String> columns = shape.columns();
        if (columns != null) {
            return withoutHeader(columns);
        }
        if (hasWantedColumns.test(Header.of(List.of(), false))) {
            return checkTitles(detectByShape());
        }
        for (Dialect dialect : dialects()) {
            Table found = find(dialect);
            if (found != null) {
                return checkTitles(found);
            }
        }
        rejectPossibleLaterHeader();
        return fallbackTable();
    }

    private Table checkTitles(Table table) throws IOException {
        if (shape.headerLine() == 0) {
            TitleCheck.require(table, rows(table.dialect()));
        }
        return table;
    }

    /**
     * Rejects the file if a row has the requested columns, although it did not qualify as the header. That row could be
     * either the header or data, so the user must decide.
     */
    private void rejectPossibleLaterHeader() throws IOException {
        for (Dialect dialect : dialects()) {
            for (Row row : rows(dialect)) {
                if (row.problem() == null
                        && !row.hasNumbers()
                        && hasWantedColumns.test(Header.of(row.cells(), shape.pad()))) {
                    throw new UsageException("the first row does not have the columns that you named, but line "
                            + row.line() + " does: if that is the header, add --header-line " + row.line());
                }
            }
        }
    }

    /**
     * Returns the layout of a TSV file that {@code export} wrote. Unless {@code --escapes} was given, it rejects a file
     * that has CR LF line ends and a cell that starts with a quote. Another program has saved such a file, and may have
     * added the quotes.
     */
    private Table exportedTable() throws IOException {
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

    /**
     * Skips a first line such as {@code sep=;}, which is Excel's way to declare the separator. That separator is used
     * unless the user gave one.
     */
    private void readSeparatorLine() {
        String first = line(0).replace("\"", "");
        if (first.length() == 5 && first.regionMatches(true, 0, "sep=", 0, 4)) {
            separator = separator == null ? Character.valueOf(first.charAt(4)) : separator;
            skipToLine(2);
        }
    }

    /** Returns the text of the line that starts at a byte offset, without a byte-order mark or line terminator. */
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

    /** Returns the candidate dialects, one for each possible separator, with the format's default separator first. */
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

    /** Returns whether every separator is followed by a space, in the first row that has several cells. */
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

    /**
     * Looks for a header that has the requested columns when parsed in the given dialect. Returns the resulting layout,
     * or null if there is no such header.
     */
    private @Nullable Table find(Dialect dialect) throws IOException {
        List<Row> rows = rows(dialect);
        int found = -1;
        for (int i = 0; i < rows.size(); i++) {
            Row row = rows.get(i);
            int width = row.cells().size();
            boolean other = found < 0 || width != rows.get(found).cells().size();
            if (other && canBeHeader(rows, i) && hasWantedColumns.test(Header.of(row.cells(), shape.pad()))) {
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
     * Returns whether the row at an index could be the header. The first row always could, unless it is malformed. A
     * later row could if it has no numbers, another row follows it, and all earlier rows fill fewer cells, as titles
     * do.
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

    /** Returns whether the list is not empty, and every row has exactly {@code width} cells. */
    private static boolean isBody(List<Row> rows, int width) {
        return !rows.isEmpty() && rows.stream().allMatch(row -> row.cells().size() == width);
    }

    /**
     * Returns the rows that probably hold records. It drops any trailing rows with fewer than {@code width} cells,
     * because they may be a footer. It also drops each row's blank cells beyond that width.
     */
    private static List<Row> records(List<Row> rows, int width) {
        int end = rows.size();
        while (end > 0 && rows.get(end - 1).cells().size() < width) {
            end--;
        }
        return rows.subList(0, end).stream().map(row -> row.trimmed(width)).toList();
    }

    /**
     * Builds the layout for a chosen dialect and header row.
     *
     * @param body the first data rows after the header
     */
    private Table table(Dialect dialect, Row row, List<Row> body) {
        List<List<String>> cells = body.stream().map(Row::cells).toList();
        Header header = Header.of(row.cells(), shape.pad()).fitted(cells);
        return new Table(dialect, header, row.line(), row.offset(), row.lines(), cells);
    }

    /**
     * Returns a fallback layout for a file in which no header was found, so that the caller's error message can say
     * which columns are missing. It takes each dialect's first row with several cells, and chooses the dialect in which
     * that row has the most cells.
     */
    private Table fallbackTable() throws IOException {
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

    /**
     * Detects the layout from the shape of the rows alone, for when the user's options refer to no column. The file is
     * rejected if several separators split all rows into equal numbers of cells.
     */
    private Table detectByShape() throws IOException {
        List<Table> fitting = new ArrayList<>();
        List<Table> possible = new ArrayList<>();
        boolean singleColumn = true;
        for (Dialect dialect : dialects()) {
            List<Row> rows = rows(dialect);
            if (rows.isEmpty()) {
                return fallbackTable();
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
            singleColumn &= isBody(rows, 1);
        }
        fitting = fitting.isEmpty() ? possible : fitting;
        if (fitting.isEmpty() && !singleColumn && shape.headerLine() == 0) {
            fitting = withBlankCells();
        }
        if (fitting.size() > 1) {
            throw ambiguousSeparator(fitting.get(0).dialect(), fitting.get(1).dialect());
        }
        if (!fitting.isEmpty()) {
            return fitting.get(0);
        }
        Dialect usual = dialects().get(0);
        List<Row> rows = rows(usual);
        return singleColumn ? table(usual, rows.get(0), rows.subList(1, rows.size())) : fallbackTable();
    }

    /**
     * Returns the candidate layouts for a file whose first row has as many cells as the other rows, but more blank
     * cells. That first row is either a title padded with separators, or a header with unnamed columns.
     */
    private List<Table> withBlankCells() throws IOException {
        List<Table> tables = new ArrayList<>();
        for (Dialect dialect : dialects()) {
            List<Row> rows = rows(dialect);
            int width = rows.get(0).cells().size();
            if (width > 1 && isBody(records(rows, width), width)) {
                int header = headerIndexAfterTitles(rows);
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
     * Returns the index of the header among rows that may start with titles. The header is the first row that fills
     * more than half as many cells as the fullest row.
     *
     * @throws UsageException if another row could also be the header
     */
    private static int headerIndexAfterTitles(List<Row> rows) {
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

    /**
     * Returns whether a sparsely filled row could be a header with unnamed columns instead of a title. Such a row has
     * several non-blank cells, and no numbers or dates. In addition, it must have more common column names than the
     * next row, or the rows below it must have no numbers or dates either.
     */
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

    private static UsageException ambiguousSeparator(Dialect one, Dialect other) {
        return new UsageException("the columns can be separated by " + one.separatorName() + " or by "
                + other.separatorName() + ": name the right one with --separator");
    }

    /**
     * Detects the dialect when the user has supplied all column names with {@code --columns}. The file is rejected if
     * several separators split the rows into that number of cells.
     */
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
            throw ambiguousSeparator(fitting.get(0), fitting.get(1));
        }
        Dialect dialect = fitting.isEmpty() ? dialects().get(0) : fitting.get(0);
        return table(dialect, new Row(columns, null, 0, offset, lines), rows(dialect));
    }
}
