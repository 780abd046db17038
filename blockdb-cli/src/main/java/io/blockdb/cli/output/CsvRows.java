package io.blockdb.cli.output;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes records as CSV, after a header line with the column names. */
final class CsvRows implements Rows {
    private final CsvWriter out;
    private final List<Column> columns;
    private final int lastBytes;
    private boolean headerWritten;

    CsvRows(CsvWriter out, List<Column> columns) {
        this.out = out;
        this.columns = columns;
        this.lastBytes = Rows.lastBytes(columns);
    }

    @Override
    public void add(@Nullable Object... cells) throws IOException {
        writeHeader();
        boolean text = Rows.allText(cells);
        List<String> line = new ArrayList<>();
        for (int i = 0; i < cells.length; i++) {
            Object cell = cells[i];
            if (cell instanceof byte[] bytes) {
                line.add(
                        text
                                ? new String(bytes, StandardCharsets.UTF_8)
                                : Base64.getEncoder().encodeToString(bytes));
            } else {
                line.add(cell == null ? "" : cell.toString());
            }
            if (i == lastBytes) {
                line.add(text ? "text" : "base64");
            }
        }
        out.line(line);
    }

    @Override
    public void close() throws IOException {
        writeHeader();
    }

    private void writeHeader() throws IOException {
        if (headerWritten) {
            return;
        }
        headerWritten = true;
        List<String> line = new ArrayList<>();
        for (int i = 0; i < columns.size(); i++) {
            line.add(columns.get(i).name());
            if (i == lastBytes) {
                line.add("encoding");
            }
        }
        out.line(line);
    }
}
