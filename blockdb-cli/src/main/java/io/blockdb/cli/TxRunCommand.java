package io.blockdb.cli;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.trust.VerifiedWrite;
import io.blockdb.db.RefusedException;
import io.blockdb.io.UserPath;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tx run}: runs the commands of a file in a transaction, and commits it at the end. */
@Command(
        name = "run",
        description = "Run a script as one transaction.",
        footer = {
            "",
            "Each line is a command as in interactive mode, and # starts a comment. Nothing is written if a",
            "command fails, or if a concurrent write changes data that the script has read. After such a",
            "conflict, retry the script.",
            "",
            "Examples:",
            "  blockdb-cli tx run transfer.txt",
            "  blockdb-cli tx run - < transfer.txt"
        })
final class TxRunCommand extends SentenceCommand {
    private static final int WARNINGS_SHOWN = 10;

    @Parameters(paramLabel = "FILE", description = "The script; - reads it from standard input.")
    private String file = "";

    @Mixin
    private VerifiedWrite verified;

    @Override
    public Integer call() throws IOException {
        CliSession session = session();
        if (session.shared() != null) {
            throw new UsageException("tx run does not work in interactive mode: use begin and commit");
        }
        if (file.equals("-")) {
            return run(session, session.streams().in());
        }
        Path path = UserPath.of(file);
        if (Confirmation.canAsk(session) && Files.isRegularFile(path) && !confirmQuoting(session, path)) {
            messages().error(Confirmation.CANCELLED);
            return ExitCode.NO;
        }
        try (InputStream script = Files.newInputStream(path)) {
            return run(session, script);
        }
    }

    /**
     * Scans a script for probable quoting mistakes, and returns whether the script may run. If there are any, shows the
     * first few and asks the user whether to continue. This happens before the transaction begins, so that the
     * transaction cannot time out during the prompt.
     */
    private static boolean confirmQuoting(CliSession session, Path script) throws IOException {
        List<String> warnings = new ArrayList<>();
        try (InputStream in = Files.newInputStream(script)) {
            PipedLines lines = new PipedLines(in);
            for (String line = lines.next(); line != null && warnings.size() < WARNINGS_SHOWN; line = lines.next()) {
                if (!SessionCommand.is(line)) {
                    QuotingMistake.warnings(ShellWords.parse(line))
                            .forEach(warning -> warnings.add(lines.location() + ": " + warning));
                }
            }
        } catch (ShellWords.IncompleteStatementException | UsageException malformed) {
            return true; // The script will fail at the malformed line, report it, and write nothing.
        }
        return warnings.isEmpty() || Confirmation.askOrContinue(session, warnings, "Run the script anyway?");
    }

    private int run(CliSession session, InputStream script) throws IOException {
        OutputFormat format = format();
        session.format(formatGiven() ? format : null);
        return SharedDatabaseProvider.share(root(), session, false, source -> {
            SessionTransaction.begin(session, verified);
            int failed = new StatementLoop(session, new PipedLines(script)).run(true);
            if (failed != ExitCode.DONE) {
                messages().note("nothing was written");
                return failed;
            }
            if (!SessionTransaction.isOpen(session)) {
                throw new UsageException(
                        "the script ended the transaction early: remove commit and rollback from the script");
            }
            try {
                SessionTransaction.commit(session, format);
            } catch (RefusedException e) {
                // The script's commands have already reported their writes as successful.
                int code = ErrorReport.of(e).report(messages());
                messages().note("nothing was written");
                return code;
            }
            return ExitCode.DONE;
        });
    }
}
