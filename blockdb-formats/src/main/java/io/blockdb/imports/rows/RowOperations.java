package io.blockdb.imports.rows;

import io.blockdb.imports.rows.FooterDetector.RowKind;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the data rows of a CSV or TSV file as import operations. Blank rows, repeated headers, totals and footers are
 * returned as {@link SkippedLine}s.
 *
 * <p>Whether a row belongs to the footer is known only at the end of the input, or when a record follows. Possible
 * footer rows are therefore buffered. As a result, a blank row may be returned before buffered rows that precede it in
 * the file.
 */
final class RowOperations implements OperationInput {
    /** The maximum number of rows in a footer. */
    static final int FOOTER_MAX = 1000;

    /** The end-of-file character (Ctrl-Z) that old DOS programs append to text files. */
    private static final byte END_OF_FILE = 0x1a;

    /**
     * The parsed value of {@code --skip-footer}.
     *
     * @param skip whether the option was given
     * @param rows the number of trailing rows to skip, or -1 to detect the footer
     */
    record Footer(boolean skip, int rows) {
        static final Footer UNKNOWN = new Footer(false, -1);
        static final Footer RECOGNIZED = new Footer(true, -1);
    }

    /**
     * A parsed row that is buffered until it is returned.
     *
     * @param content returns the converted row, or throws the exception that its conversion raised
     * @param look the classification of the row as a record or a total
     * @param text the start of the row, for messages; empty if the row cannot be a total or a footer
     */
    private record Row(
            long line, long offset, long linesEnded, Supplier<InputLine> content, RowKind look, String text) {
        Row as(SkippedLine.Kind kind, String reason) {
            return new Row(line, offset, linesEnded, () -> new SkippedLine(line, kind, reason), look, text);
        }
    }

    private final DelimitedInput rows;
    private final RowMapping mapping;
    private final byte[][] names;
    private final String separator;
    private final @Nullable FooterDetector footerDetector;
    private final Footer footer;
    private final SumRowDetector sums;

    private final Queue<Row> footerCandidates = new ArrayDeque<>();
    private final Queue<Row> ready = new ArrayDeque<>();
    private @Nullable Row current;
    private boolean ended;

    /**
     * Creates an input for the data rows of a file.
     *
     * @param rows the parser, positioned at the first row after the header
     * @param footerDetector null to disable the detection of totals and footers
     */
    RowOperations(
            DelimitedInput rows,
            DialectDetector.Table table,
            RowMapping mapping,
            @Nullable FooterDetector footerDetector,
            Footer footer) {
        this.rows = rows;
        this.mapping = mapping;
        this.names = table.header().cells().stream()
                .limit(table.header().named())
                .map(name -> name.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        this.separator = Character.toString(table.dialect().separator());
        this.footerDetector = footer.rows == 0 ? null : footerDetector;
        this.footer = footer;
        this.sums = new SumRowDetector(table.header(), this.footerDetector == null ? List.of() : table.body());
    }

    @Override
    public boolean next() throws IOException {
        while (ready.isEmpty() && !ended) {
            ended = !rows.next();
            if (ended) {
                endTable();
            } else {
                processRow();
            }
        }
        current = ready.poll();
        return current != null;
    }

    private void processRow() {
        if (rows.problem() == null && isBlank()) {
            skip("all its cells are empty");
            return;
        }
        if (rows.problem() == null && isHeader()) {
            if (footer.rows < 0) {
                endTable(); // a repeated header means that files were concatenated
            }
            sums.endSection();
            skip("it repeats the header");
            return;
        }
        RowKind look = footerDetector == null
                ? RowKind.RECORD
                : footerDetector.classify(rows, footer.rows < 0 && !footerCandidates.isEmpty());
        RowKind shape = rows.problem() == null ? sums.classify(this::cell, look == RowKind.TOTAL) : RowKind.RECORD;
        int toHold = footer.rows >= 0 ? footer.rows : look == RowKind.RECORD && shape != RowKind.TOTAL ? 0 : FOOTER_MAX;
        String text = toHold == 0 && shape == RowKind.RECORD ? "" : Cells.shown(String.join(separator, Cells.of(rows)));
        footerCandidates.add(new Row(rows.line(), rows.offset(), rows.linesEnded(), convertRow(), shape, text));
        while (footerCandidates.size() > toHold) {
            Row row = footerCandidates.remove();
            ready.add(
                    switch (row.look) {
                        case TOTAL -> leftOut(row, "a total");
                        case SUM ->
                            row.as(
                                    SkippedLine.Kind.DOUBTFUL,
                                    row.text
                                            + " looks like a total, because it has the sum of the rows above and lacks a field of theirs: remove it from the file, or treat it as a record with --skip-footer 0");
                        case RECORD, FOOTER -> row;
                    });
        }
    }

    private String cell(int column) {
        return column < rows.count() ? String.valueOf(rows.text(column)) : "";
    }

    private void skip(String reason) {
        SkippedLine line = SkippedLine.skipped(rows.line(), reason);
        ready.add(new Row(rows.line(), rows.offset(), rows.linesEnded(), () -> line, RowKind.RECORD, ""));
    }

    /** Releases all buffered rows as footer rows, because their table has ended. */
    private void endTable() {
        footerCandidates.forEach(row -> ready.add(leftOut(row, "a total or a footer")));
        footerCandidates.clear();
    }

    private Row leftOut(Row row, String what) {
        return footer.skip
                ? row.as(SkippedLine.Kind.FOOTER, row.text + " is " + what)
                : row.as(
                        SkippedLine.Kind.DOUBTFUL,
                        row.text + " looks like " + what
                                + ": --skip-footer leaves it out, and --skip-footer 0 treats it as a record");
    }

    /**
     * Converts the current row immediately, because reading the next row overwrites its cells. The returned supplier
     * yields the result, or rethrows the conversion error.
     */
    private Supplier<InputLine> convertRow() {
        try {
            String problem = rows.problem();
            if (problem != null) {
                throw new UsageException(problem);
            }
            InputLine line = mapping.map(rows);
            return () -> line;
        } catch (UsageException | AmbiguousCellException e) {
            return () -> {
                throw e;
            };
        }
    }

    private boolean isBlank() {
        for (int i = 0; i < rows.count(); i++) {
            for (int at = rows.start(i); at < rows.end(i); at++) {
                byte b = rows.array()[at];
                if (b != ' ' && b != '\t' && b != END_OF_FILE) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean isHeader() {
        if (names.length < 2 || rows.count() < names.length) {
            return false;
        }
        for (int i = 0; i < names.length; i++) {
            if (!Arrays.equals(rows.array(), rows.start(i), rows.end(i), names[i], 0, names[i].length)) {
                return false;
            }
        }
        return rows.isBlankFrom(names.length);
    }

    private Row current() {
        return Objects.requireNonNull(current);
    }

    @Override
    public long line() {
        return current().line;
    }

    @Override
    public InputLine read() {
        return current().content.get();
    }

    @Override
    public long offset() {
        return current().offset;
    }

    @Override
    public long linesEnded() {
        return current().linesEnded;
    }

    @Override
    public void skipTo(long offset, long lines) throws IOException {
        if (!sums.hasAmounts()) {
            rows.skipTo(offset, lines);
            return;
        }
        // Parse the skipped rows too, because detecting a later total needs the running sums of all rows above it.
        while (rows.offset() < offset && rows.next()) {
            processRow();
            ready.clear();
        }
        footerCandidates.clear();
    }

    @Override
    public void close() throws IOException {
        rows.close();
    }
}
