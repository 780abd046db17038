package io.blockdb.cli.tables;

import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.Hold;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code hold list}: lists the active legal holds. */
@Command(
        name = "list",
        description = "List active legal holds.",
        footer = {
            "",
            "'history NAME --table _holds' shows the history of a legal hold, even after its release.",
            "",
            "Example:",
            "  blockdb-cli hold list"
        })
final class HoldListCommand extends RecordsCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("name", "NAME"),
            Column.text("table", "TABLE"),
            Column.bytes("prefix", "PREFIX"),
            Column.number("sequence_number", "SEQUENCE"),
            Column.time("timestamp", "TIME"),
            Column.text("author", "AUTHOR"),
            Column.text("reason", "REASON"));

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        List<Hold> holds = database().reading(db -> db.now().holds());
        try (Rows rows = Rows.of(format, session(), COLUMNS)) {
            for (Hold hold : holds) {
                rows.add(
                        hold.name(),
                        hold.table().toString(),
                        hold.prefix(),
                        hold.sequence(),
                        hold.timestamp(),
                        hold.author(),
                        hold.reason());
            }
        }
        return ExitCode.DONE;
    }
}
