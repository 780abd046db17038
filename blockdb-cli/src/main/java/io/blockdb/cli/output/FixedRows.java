package io.blockdb.cli.output;

import io.blockdb.text.Text;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes records in fixed-width columns. It suits streams of records, because each row is written as soon as it
 * arrives.
 */
public final class FixedRows implements Rows {
    private static final int NUMBER_WIDTH = 11;
    private static final int TIME_WIDTH = 20;
    /** The minimum width of a text column. A longer cell shifts the following cells to the right. */
    private static final int TEXT_WIDTH = 8;

    private static final int BYTES_WIDTH = 24;

    private final Output out;
    private final List<Column> columns;
    private boolean headerWritten;

    public FixedRows(Output out, List<Column> columns) {
        this.out = out;
        this.columns = columns;
    }

    @Override
    public void add(@Nullable Object... cells) throws IOException {
        if (!headerWritten) {
            headerWritten = true;
            line(columns.stream().map(Column::heading).toArray(String[]::new));
        }
        String[] row = new String[cells.length];
        for (int i = 0; i < cells.length; i++) {
            row[i] = shown(columns.get(i), cells[i]);
        }
        line(row);
    }

    private static String shown(Column column, @Nullable Object cell) {
        if (cell == null) {
            return "-";
        }
        if (cell instanceof byte[] bytes) {
            return Text.shown(bytes);
        }
        return column.kind() == Column.Kind.TIME
                ? TableRows.time((Long) cell / 1_000_000 * 1_000_000)
                : Text.printable(cell.toString());
    }

    private void line(String[] row) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < row.length; i++) {
            if (columns.get(i).heading().isEmpty()) {
                continue;
            }
            line.append(line.isEmpty() ? "" : " ");
            switch (columns.get(i).kind()) {
                case NUMBER -> {
                    int width = Math.max(NUMBER_WIDTH, columns.get(i).heading().length());
                    line.append(" ".repeat(Math.max(0, width - row[i].length())))
                            .append(row[i]);
                }
                case TIME -> padded(line, row[i], TIME_WIDTH);
                case BYTES -> padded(line.append("  "), row[i], BYTES_WIDTH);
                default -> padded(line.append("  "), row[i], TEXT_WIDTH);
            }
        }
        out.line(line.toString().stripTrailing());
    }

    private static void padded(StringBuilder line, String text, int width) {
        line.append(text).append(" ".repeat(Math.max(0, width - TerminalWidth.of(text))));
    }

    /** Does nothing: each row is complete when it is added. */
    @Override
    public void close() {}
}
