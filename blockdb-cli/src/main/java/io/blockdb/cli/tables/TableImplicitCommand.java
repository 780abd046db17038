package io.blockdb.cli.tables;

import io.blockdb.base.TableName;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.tables.TableAlterCommand.Switch;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.TableInfo;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code table implicit}: sets whether a write to an unknown table creates that table. */
@Command(
        name = "implicit",
        description = "Enable or disable implicit table creation.",
        footer = {
            "",
            "By default, the first write to an unknown table creates the table. The table 'default'"
                    + " accepts writes regardless of this setting.",
            "",
            "Examples:",
            "  blockdb-cli table implicit off"
        })
final class TableImplicitCommand extends SentenceCommand {
    @Parameters(
            index = "0",
            paramLabel = "on|off",
            description = "off rejects writes to tables that were not created explicitly.")
    private Switch state;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        return database().writing(db -> {
            Commit commit = db.define(new Operation.SetImplicitTables(state == Switch.ON));
            String sentence = "Implicit tables are " + (commit.existing() ? "already " : "now ") + state;
            TableChangePrinter.print(out(), format, sentence, "implicit", state.toString(), commit);
            for (TableInfo table : db.tables()) {
                if (state == Switch.OFF && !table.declared() && !table.name().equals(TableName.DEFAULT)) {
                    session()
                            .messages()
                            .note("table '" + table.name() + "' rejects writes until you run 'table create' for it");
                }
            }
            return ExitCode.DONE;
        });
    }
}
