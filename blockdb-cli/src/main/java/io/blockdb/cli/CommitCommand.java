package io.blockdb.cli;

import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.ExitCode;
import java.io.IOException;
import picocli.CommandLine.Command;

/** The command {@code commit}, which commits the open transaction in interactive mode. */
@Command(
        name = "commit",
        description = "Commit the open transaction, in interactive mode.",
        footer = {
            "",
            "If a concurrent write has changed data that the transaction read, the transaction is aborted.",
            "Retry it from 'begin'.",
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
