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

/** Prints the commit that changed a table or a hold. */
final class TableChangePrinter {
    private static final List<Column> COLUMNS = List.of(
            Column.number("sequence_number", ""),
            Column.number("height", ""),
            Column.text("block_hash", ""),
            Column.time("timestamp", ""),
            Column.flag("existing", ""));

    private TableChangePrinter() {}

    /** Writes the sentence, or in JSON the whole commit. */
    static void print(Output out, OutputFormat format, String sentence, String table, Commit commit)
            throws IOException {
        print(out, format, sentence, "table", table, commit);
    }

    /** The same for something else that has a name. {@code field} is its name in JSON. */
    static void print(Output out, OutputFormat format, String sentence, String field, String name, Commit commit)
            throws IOException {
        print(out, format, sentence, field, name, commit, null);
    }

    /** The same for the answer to {@code table create}. */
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
