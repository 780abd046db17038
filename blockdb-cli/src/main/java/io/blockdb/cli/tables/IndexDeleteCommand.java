package io.blockdb.cli.tables;

import io.blockdb.base.TableName;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.text.TableNames;
import io.blockdb.text.Text;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code index delete}: deletes a secondary index. */
@Command(
        name = "delete",
        description = "Delete a secondary index, keeping the table's records.",
        footer = {"", "Example:", "  blockdb-cli index delete invoices by_customer"})
final class IndexDeleteCommand extends SentenceCommand {
    @Parameters(index = "0", paramLabel = TableOption.LABEL, description = "The table.")
    private String table;

    @Parameters(index = "1", paramLabel = "NAME", description = "The index.")
    private String name;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        TableName of = TableNames.parseWritable(table);
        Commit commit = database().writing(db -> db.define(new Operation.DeleteIndex(of, name)));
        TableChangePrinter.print(
                out(), format, "Successfully deleted index %s".formatted(Text.printable(name)), table, commit);
        return ExitCode.DONE;
    }
}
