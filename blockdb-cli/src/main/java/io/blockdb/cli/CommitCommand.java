package io.blockdb.cli;

import io.blockdb.cli.frame.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.text.CountFormat;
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
public final class CommitCommand extends BaseCommand {
    @Override
    public Integer call() throws IOException {
        long height = SessionTransaction.commit(session());
        out().line(
                        height < 0
                                ? "Transaction committed; it wrote nothing"
                                : "Transaction committed in block " + CountFormat.format(height));
        return ExitCode.DONE;
    }
}
