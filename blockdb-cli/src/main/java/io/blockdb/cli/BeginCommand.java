package io.blockdb.cli;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.trust.VerifiedWrite;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The command {@code begin}, which begins a transaction in interactive mode. */
@Command(
        name = "begin",
        description = "Begin a transaction, in interactive mode.",
        footer = {
            "",
            "Subsequent commands run in the transaction. Its writes are invisible to others until 'commit'",
            "applies them atomically. 'rollback' or leaving the session discards them. A server aborts a",
            "transaction after a timeout, by default 30 seconds.",
            "",
            "Example:",
            "  begin",
            "  put ada 75 --table accounts",
            "  put bob 125 --table accounts",
            "  commit"
        })
public final class BeginCommand extends BaseCommand {
    @Mixin
    private VerifiedWrite verified;

    @Override
    public Integer call() throws IOException {
        SessionTransaction.begin(session(), verified);
        out().line("Transaction begun");
        return ExitCode.DONE;
    }
}
