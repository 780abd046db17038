package io.blockdb.cli;

import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.ExitCode;
import java.io.IOException;
import picocli.CommandLine.Command;

/** {@code commit}: commit the open transaction, in interactive mode. */
@Command(
        name = "commit",
        description = "Commit the open transaction, in interactive mode.",
        footer = {
            "",
            "If somebody has changed what the transaction has read, nothing is written, and the transaction has",
            "ended: begin again.",
            "",
            "Example:",
            "  commit"
        })
public final class CommitCommand extends SentenceCommand {
    @Override
    public Integer call() throws IOException {
        SessionTransaction.commit(session(), format());
        return ExitCode.DONE;
    }
}
