package io.blockdb.cli;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.text.UsageException;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code interactive}: runs several commands on one open database. */
@Command(
        name = "interactive",
        description = "Type one command after the other, or pipe them in.",
        footer = {
            "",
            "Quote words as in a shell: 'a b', \"it's\", a\\ b. A statement continues on the next line after a",
            "backslash at the end of a line, and on a terminal also while a quote is open. Leave with exit, quit",
            "or Ctrl-D. \\? lists the commands of the session itself, such as \\timing and \\output json.",
            "",
            "If there is no database yet, the first command that writes creates it.",
            "",
            "From a pipe, each line is a command, and # begins a comment. If a command fails, the error is",
            "printed and the next command runs; the exit code at the end is 1. With --bail the first command that",
            "fails ends the session with its own exit code.",
            "",
            "Examples:",
            "  blockdb-cli interactive",
            "  blockdb-cli -d /var/lib/blockdb interactive --bail < commands.txt"
        })
public final class InteractiveCommand extends BaseCommand {
    @Option(names = "--bail", description = "End with the first command that fails.")
    private boolean bail;

    @Override
    public Integer call() throws IOException {
        CliSession session = session();
        if (session.shared() != null) {
            throw new UsageException("this is interactive mode already");
        }
        boolean terminal = session.streams().inIsTerminal() && session.streams().outIsTerminal();
        return SharedDatabaseProvider.share(root(), session, terminal, source -> runLoop(source, terminal));
    }

    private int runLoop(DatabaseProvider source, boolean terminal) throws IOException {
        CliSession session = session();
        out().line("BlockDB Interactive Mode");
        if (terminal) {
            out().line("help lists the commands, \\? the session's own, exit leaves.");
        }
        out().flush();
        try (CommandLines lines = terminal
                ? new TerminalLines(session, source)
                : new PipedLines(session.streams().in())) {
            int failed = new StatementLoop(session, lines).run(bail);
            return bail ? failed : failed != ExitCode.DONE && !terminal ? ExitCode.NO : ExitCode.DONE;
        }
    }
}
