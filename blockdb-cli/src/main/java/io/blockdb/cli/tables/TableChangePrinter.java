package io.blockdb.cli.tables;

import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.Commit;
import io.blockdb.db.results.TableCreation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Prints the result of a change to a table, a secondary index or a legal hold. */
final class TableChangePrinter {
    private static final List<Column> COLUMNS = List.of(
            Column.number("sequence_number", ""),
            Column.number("height", ""),
            Column.text("block_hash", ""),
            Column.time("timestamp", ""),
            Column.flag("existing", ""));

    private TableChangePrinter() {}

    /** Prints the given sentence or, in JSON, the table's name and the commit's details. */
    static void print(Output out, OutputFormat format, String sentence, String table, Commit commit)
            throws IOException {
        print(out, format, sentence, "table", table, commit);
    }

    /**
     * Prints the given sentence or, in JSON, the commit's details and the name of what was changed, such as a legal
     * hold.
     *
     * @param field the JSON field that holds {@code name}
     */
    static void print(Output out, OutputFormat format, String sentence, String field, String name, Commit commit)
            throws IOException {
        print(out, format, sentence, field, name, commit, null);
    }

    /**
     * Prints the result of {@code table create}: the given sentence or, in JSON, the commit's details, whether the
     * table is new, and which settings were applied or differ.
     */
    static void print(Output out, OutputFormat format, String sentence, String table, TableCreation creation)
            throws IOException {
        print(out, format, sentence, "table", table, creation.commit(), creation);
    }

    private static void print(
            Output out,
            OutputFormat format,
            String sentence,
            String field,
            String name,
            Commit commit,
            @Nullable TableCreation creation)
            throws IOException {
        if (format != OutputFormat.JSON) {
            out.line(sentence);
            return;
        }
        List<Column> columns = new ArrayList<>(COLUMNS);
        columns.add(0, Column.text(field, ""));
        List<Object> values = new ArrayList<>(List.of(
                name,
                commit.sequence(),
                commit.height(),
                commit.blockHash().toString(),
                commit.timestamp(),
                commit.existing()));
        if (creation != null) {
            columns.add(Column.flag("created", ""));
            columns.add(new Column("applied", "", Column.Kind.OBJECT));
            columns.add(new Column("differences", "", Column.Kind.OBJECT));
            values.addAll(List.of(creation.created(), creation.applied(), creation.differences()));
        }
        try (Rows rows = Rows.object(out, columns, false)) {
            rows.add(values.toArray());
        }
    }
}
