package io.blockdb.cli.tables;

import io.blockdb.base.TableName;
import io.blockdb.cli.frame.BaseCommand;
import io.blockdb.cli.frame.TableOption;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Text;
import io.blockdb.cli.output.UsageException;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.service.TableDefinitions;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code table alter}: changes whether and when the values of a table can be erased. */
@Command(
        name = "alter",
        description = "Change whether and when the values of a table can be erased.",
        footer = {
            "",
            "--erasable applies to values that are written from now on. The periods also apply to older ones.",
            "",
            "Examples:",
            "  blockdb-cli table alter people --erasable on",
            "  blockdb-cli table alter contracts --keep 10y",
            "  blockdb-cli table alter people --erase-after 90d"
        })
final class TableAlterCommand extends BaseCommand {
    /** On or off. */
    enum Switch {
        ON,
        OFF;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Parameters(index = "0", paramLabel = TableOption.LABEL, description = "The table's name.")
    private String name;

    @Option(names = "--erasable", paramLabel = "on|off", description = "Whether values can be erased.")
    private @Nullable Switch erasable;

    @Mixin
    private RetentionOptions retention;

    @Override
    protected List<OutputFormat> formats() {
        return SENTENCE;
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        TableName table = TableOption.parseWritable(name);
        if (erasable == null && !retention.given()) {
            throw new UsageException("say what to change: --erasable, --keep or --erase-after");
        }
        List<Operation> changes = TableDefinitions.alter(
                table, erasable == null ? null : erasable == Switch.ON, retention.keep(), retention.eraseAfter());
        Commit commit = database().signing(db -> db.define(changes));
        String sentence = commit.existing() ? "Table %s already has this setting" : "Successfully altered table %s";
        TableChange.print(out(), format, sentence.formatted(Text.printable(name)), name, commit);
        return ExitCode.DONE;
    }
}
