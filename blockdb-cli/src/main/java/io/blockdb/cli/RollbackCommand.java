package io.blockdb.cli;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import java.io.IOException;
import picocli.CommandLine.Command;

/** The command {@code rollback}, which discards the open transaction in interactive mode. */
@Command(
        name = "rollback",
        description = "Discard the open transaction, in interactive mode.",
        footer = {"", "Nothing that was written since 'begin' takes effect.", "", "Example:", "  rollback"})
public final class RollbackCommand extends BaseCommand {
    @Override
    public Integer call() throws IOException {
        SessionTransaction.rollback(session());
        out().line("Transaction rolled back");
        return ExitCode.DONE;
    }
}
