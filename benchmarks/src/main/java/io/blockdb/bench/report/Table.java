package io.blockdb.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** A table in Markdown. Its first column has text, and the others have figures. */
final class Table<R> {
    static final String EMPTY = "Not measured.\n";

    private final List<R> rows;
    private final List<String> heads = new ArrayList<>();
    private final List<Function<R, String>> columns = new ArrayList<>();

    Table(List<R> rows, Function<R, String> title) {
        this.rows = rows;
        column("what", title);
    }

    static Table<Measured> of(List<Measured> rows) {
        return new Table<>(rows, Measured::title);
    }

    Table<R> column(String head, Function<R, String> cell) {
        heads.add(head);
        columns.add(cell);
        return this;
    }

    String text() {
        if (rows.isEmpty()) {
            return EMPTY;
        }
        StringBuilder text = new StringBuilder(line(heads))
                .append("|---|")
                .append("--:|".repeat(heads.size() - 1))
                .append('\n');
        for (R row : rows) {
            text.append(line(columns.stream().map(cell -> cell.apply(row)).toList()));
        }
        return text.toString();
    }

    private static String line(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }
}
