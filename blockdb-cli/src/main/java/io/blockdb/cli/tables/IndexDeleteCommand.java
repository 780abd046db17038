package io.blockdb.cli.tables;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.text.TableNames;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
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
        Optional<Commit> commit = database()
                .writing(db -> confirm(db, of)
                        ? Optional.of(db.define(new Operation.DeleteIndex(of, name)))
                        : Optional.empty());
        if (commit.isEmpty()) {
            messages().error(Confirmation.CANCELLED);
            return ExitCode.NO;
        }
        TableChangePrinter.print(
                out(), format, "Successfully deleted index %s".formatted(Text.printable(name)), table, commit.get());
        return ExitCode.DONE;
    }

    /** Warns if the index is unique, and returns whether it may be deleted. A user at a terminal is asked. */
    private boolean confirm(Database db, TableName of) throws IOException {
        if (db.indexes().stream()
                .noneMatch(index -> index.unique()
                        && index.table().equals(of)
                        && index.name().equals(name))) {
            return true;
        }
        String warning = "index " + name + " is unique. Without it, the table accepts duplicates, and a table that has"
                + " been written to cannot get a unique index again";
        if (Confirmation.canAsk(session())) {
            return Confirmation.askOrContinue(session(), List.of(warning), "Delete it anyway?");
        }
        messages().warning(warning);
        return true;
    }
}
