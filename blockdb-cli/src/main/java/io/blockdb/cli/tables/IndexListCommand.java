package io.blockdb.cli.tables;

import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.IndexInfo;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code index list}: lists the secondary indexes and their build progress. */
@Command(
        name = "list",
        description = "List secondary indexes and their build progress.",
        footer = {
            "",
            "ENTRIES is the number of entries in the whole ledger, and INDEXED is the number that the index has",
            "processed. A query first brings the index up to date, unless the backlog is large.",
            "",
            "Example:",
            "  blockdb-cli index list"
        })
final class IndexListCommand extends RecordsCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("table", "TABLE"),
            Column.text("name", "NAME"),
            Column.text("fields", "FIELDS"),
            Column.flag("unique", "UNIQUE"),
            Column.number("indexed", "INDEXED"),
            Column.number("entries", "ENTRIES"),
            Column.number("bytes", "BYTES"),
            Column.number("sequence_number", ""));

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        return database().reading(db -> {
            try (Rows rows = Rows.of(format, session(), COLUMNS)) {
                for (IndexInfo index : db.indexes()) {
                    rows.add(
                            index.table().toString(),
                            index.name(),
                            index.fields(),
                            index.unique(),
                            index.indexed(),
                            index.entries(),
                            index.bytes(),
                            index.sequence());
                }
            }
            return ExitCode.DONE;
        });
    }
}
