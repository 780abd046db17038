package io.blockdb.cli.output;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes records as raw bytes: the columns that a table would show, separated by tabs, with one record per line. There
 * is no heading and nothing is escaped, so values with tabs or line feeds need another format.
 */
final class RawRows implements Rows {
    private final Output out;
    private final List<Column> columns;

    RawRows(Output out, List<Column> columns) {
        this.out = out;
        this.columns = columns;
    }

    @Override
    public void add(@Nullable Object... cells) throws IOException {
        boolean first = true;
        for (int i = 0; i < cells.length; i++) {
            Column column = columns.get(i);
            if (column.heading().isEmpty()) {
                continue;
            }
            if (!first) {
                out.write('\t');
            }
            first = false;
            Object cell = cells[i];
            if (cell instanceof byte[] bytes) {
                out.write(bytes);
            } else if (cell != null) {
                String text = column.kind() == Column.Kind.TIME ? TableRows.time((Long) cell) : cell.toString();
                out.write(text.getBytes(StandardCharsets.UTF_8));
            }
        }
        out.write('\n');
    }

    /** Does nothing: each row is complete when it is added. */
    @Override
    public void close() {}
}
