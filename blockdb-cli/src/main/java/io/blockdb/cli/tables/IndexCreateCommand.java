package io.blockdb.cli.tables;

import io.blockdb.base.TableName;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.text.CountFormat;
import io.blockdb.text.TableNames;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code index create}: declares a secondary index, and builds it. A server builds it in the background. */
@Command(
        name = "create",
        description = "Create a secondary index on one or more fields.",
        footer = {
            "",
            "'find' uses an index if the query filters or sorts by the index's first field. List the fields that are",
            "compared with = first, followed by the sort field, with :desc for descending order.",
            "",
            "The index is built from the ledger without blocking queries or writes. A server builds it in the",
            "background, and 'index list' shows the progress.",
            "",
            "Examples:",
            "  blockdb-cli index create invoices by_customer --field customer.id --field date:desc",
            "  blockdb-cli index create invoices by_total --field total:number",
            "  blockdb-cli index create users by_email --field email --unique"
        })
final class IndexCreateCommand extends SentenceCommand {
    @Parameters(index = "0", paramLabel = TableOption.LABEL, description = "The table.")
    private String table;

    @Parameters(index = "1", paramLabel = "NAME", description = "The index name: 1 to 64 letters, digits, - and _.")
    private String name;

    @Option(
            names = "--field",
            paramLabel = "FIELD",
            required = true,
            description = "A field to index. Repeat for up to 8 fields.")
    private List<String> fields = new ArrayList<>();

    @Option(
            names = "--unique",
            description = "Reject a write if another key has the same values in these fields. Allowed only on a new"
                    + " table.")
    private boolean unique;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        TableName of = TableNames.parseWritable(table);
        Commit commit = database().writing(db -> {
            Commit declared = db.define(new Operation.CreateIndex(of, name, String.join(", ", fields), unique));
            try (ProgressBar bar = new ProgressBar(session(), "Indexing")) {
                db.buildIndexes((done, total) -> bar.showWithTimeLeft(done, total, CountFormat.format(done, "entry")));
            }
            return declared;
        });
        String sentence = commit.existing() ? "Index %s already exists" : "Successfully created index %s";
        TableChangePrinter.print(out(), format, sentence.formatted(Text.printable(name)), table, commit);
        return ExitCode.DONE;
    }
}
