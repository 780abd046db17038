package io.blockdb.cli;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.trust.VerifiedWrite;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code begin}: begin a transaction, in interactive mode. */
@Command(
        name = "begin",
        description = "Begin a transaction, in interactive mode.",
        footer = {
            "",
            "The commands that follow read and write in the transaction. Nobody sees its writes until 'commit'",
            "makes them permanent together; 'rollback' discards them. Leaving the session does too. A server",
            "aborts a transaction that is open for too long, by default for 30 seconds.",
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
