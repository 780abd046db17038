package io.blockdb.cli.output;

import io.blockdb.text.Text;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes records in aligned columns. The first 200 records determine the column widths. Later records are written as
 * they arrive, so that a table of any length takes constant memory.
 *
 * <p>On a terminal, lines are limited to the terminal's width: the widest columns are narrowed first, and a cell that
 * does not fit ends with an ellipsis. Elsewhere nothing is truncated.
 */
public final class TableRows implements Rows {
    private static final int ROWS_MEASURED = 200;
    private static final int WIDTH_MAX = 60;
    private static final int WIDTH_MIN = 6;
    private static final String GAP = "  ";

    private final Output out;
    private final Style style;
    private final int lineWidth;
    private final List<Column> columns;
    private final List<String[]> bufferedRows = new ArrayList<>();
    private int @Nullable [] widths;

    TableRows(Console console, List<Column> columns) {
        this.out = console.out();
        this.style = console.style();
        this.lineWidth = TerminalWidth.of(console.streams());
        this.columns = columns;
    }

    @Override
    public void add(@Nullable Object... cells) throws IOException {
        String[] row = new String[cells.length];
        for (int i = 0; i < cells.length; i++) {
            row[i] = shown(columns.get(i), cells[i]);
        }
        if (widths != null) {
            write(row, widths, false);
            return;
        }
        bufferedRows.add(row);
        if (bufferedRows.size() == ROWS_MEASURED) {
            begin();
        }
    }

    @Override
    public void close() throws IOException {
        if (widths == null && !bufferedRows.isEmpty()) {
            begin();
        }
    }

    /** Formats a time, given in microseconds since the Unix epoch, as an ISO 8601 timestamp in UTC. */
    public static String time(long micros) {
        return Instant.EPOCH.plus(micros, ChronoUnit.MICROS).toString();
    }

    private static String shown(Column column, @Nullable Object cell) {
        if (cell == null) {
            return "-";
        }
        if (cell instanceof byte[] bytes) {
            return Text.shown(bytes);
        }
        if (column.kind() == Column.Kind.TIME && cell instanceof Long micros) {
            return time(micros);
        }
        if (column.kind() == Column.Kind.NANOS && cell instanceof Long nanos) {
            return DurationText.nanos(nanos);
        }
        if (cell instanceof Boolean flag) {
            return flag ? "yes" : "no";
        }
        return Text.printable(cell.toString());
    }

    private void begin() throws IOException {
        int[] measured = new int[columns.size()];
        String[] headings = new String[columns.size()];
        int last = measured.length - 1;
        while (last > 0 && columns.get(last).heading().isEmpty()) {
            last--;
        }
        for (int i = 0; i < measured.length; i++) {
            headings[i] = columns.get(i).heading();
            measured[i] = headings[i].length();
            for (String[] row : bufferedRows) {
                // On a terminal, the last column is limited only by the line's width, because it is not padded.
                int maxWidth = lineWidth > 0 && i == last ? lineWidth : WIDTH_MAX;
                measured[i] = Math.max(measured[i], Math.min(maxWidth, TerminalWidth.of(row[i])));
            }
        }
        if (lineWidth > 0) {
            fit(measured);
        }
        widths = measured;
        write(headings, measured, true);
        for (String[] row : bufferedRows) {
            write(row, measured, false);
        }
        bufferedRows.clear();
    }

    /**
     * Narrows the widest key, value and text columns until the line fits the terminal, or no column can be narrowed
     * further.
     */
    private void fit(int[] measured) {
        while (true) {
            int sum = -GAP.length();
            int widest = -1;
            for (int i = 0; i < measured.length; i++) {
                Column column = columns.get(i);
                if (column.heading().isEmpty()) {
                    continue;
                }
                sum += measured[i] + GAP.length();
                if (canShrink(column) && measured[i] > WIDTH_MIN && (widest < 0 || measured[i] >= measured[widest])) {
                    widest = i;
                }
            }
            if (sum <= lineWidth || widest < 0) {
                return;
            }
            measured[widest]--;
        }
    }

    /** Returns whether a column may be truncated. Truncated text is still useful, but a truncated number is not. */
    private static boolean canShrink(Column column) {
        return column.kind() == Column.Kind.BYTES || column.kind() == Column.Kind.TEXT;
    }

    private void write(String[] row, int[] measured, boolean heading) throws IOException {
        StringBuilder line = new StringBuilder();
        int pad = 0;
        for (int i = 0; i < row.length; i++) {
            if (columns.get(i).heading().isEmpty()) {
                continue;
            }
            line.append(" ".repeat(pad));
            boolean right = columns.get(i).kind() == Column.Kind.NUMBER
                    || columns.get(i).kind() == Column.Kind.NANOS;
            String cell = lineWidth > 0 && canShrink(columns.get(i)) ? TerminalWidth.cut(row[i], measured[i]) : row[i];
            int padding = Math.max(0, measured[i] - TerminalWidth.of(cell));
            line.append(" ".repeat(right ? padding : 0)).append(cell);
            pad = GAP.length() + (right ? 0 : padding);
        }
        String text = lineWidth == 0 ? line.toString() : TerminalWidth.cut(line.toString(), lineWidth);
        out.line(heading ? style.strong(text) : text);
    }
}
