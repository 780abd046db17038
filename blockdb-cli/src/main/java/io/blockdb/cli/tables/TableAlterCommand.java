package io.blockdb.cli.tables;

import io.blockdb.base.TableName;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.trust.ProvedRead;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.service.TableDefinitions;
import io.blockdb.text.TableNames;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code table alter}: changes a table's constraint, whether and when its values can be erased, and whether it has
 * state proofs.
 */
@Command(
        name = "alter",
        description = "Change a table's constraint, erasure, retention or state proof settings.",
        footer = {
            "",
            "--require and --erasable apply only to future writes. --keep and --erase-after also apply to existing",
            "values.",
            "",
            "Examples:",
            "  blockdb-cli table alter people --erasable on",
            "  blockdb-cli table alter payments --proved",
            "  blockdb-cli table alter payments --require 'amount >= 0'",
            "  blockdb-cli table alter contracts --keep 10y",
            "  blockdb-cli table alter people --erase-after 90d"
        })
final class TableAlterCommand extends SentenceCommand {
    /** The value of an option or argument that enables or disables a setting. */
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

    @Option(
            names = "--proved",
            arity = "0..1",
            fallbackValue = "on",
            paramLabel = "on|off",
            description = "Enable or disable state proofs (completeness) for get, history and scan. --proved alone"
                    + " means on.")
    private @Nullable Switch proved;

    @Option(
            names = "--require",
            paramLabel = "CONDITION",
            description = "Constraint: reject values that do not match this condition, in the syntax of 'find'. ''"
                    + " removes the constraint.")
    private @Nullable String rule;

    @Mixin
    private RetentionOptions retention;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        TableName table = TableNames.parseWritable(name);
        if (erasable == null && proved == null && rule == null && !retention.given()) {
            throw new UsageException(
                    "specify what to change: --erasable, --keep, --erase-after, --proved or --require");
        }
        List<Operation> changes = TableDefinitions.alter(
                table,
                erasable == null ? null : erasable == Switch.ON,
                retention.keep(),
                retention.eraseAfter(),
                proved == null ? null : proved == Switch.ON,
                rule);
        Optional<Commit> confirmed = database().signing(db -> {
            if (!retention.confirm(session(), db, table)) {
                return Optional.empty();
            }
            Commit altered = db.define(changes);
            if (proved == Switch.ON) {
                ProvedRead.prepare(session(), db, table);
            }
            return Optional.of(altered);
        });
        if (confirmed.isEmpty()) {
            return ExitCode.NO;
        }
        Commit commit = confirmed.get();
        String sentence = commit.existing() ? "Table %s already has this setting" : "Successfully altered table %s";
        TableChangePrinter.print(out(), format, sentence.formatted(Text.printable(name)), name, commit);
        return ExitCode.DONE;
    }
}
