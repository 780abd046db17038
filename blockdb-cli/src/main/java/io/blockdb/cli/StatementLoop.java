package io.blockdb.cli;

import io.blockdb.cli.backend.TransactionDatabaseProvider;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads and runs the statements of an interactive session or a script, one after another.
 *
 * <p>Threading: not thread-safe.
 */
final class StatementLoop {
    /** The commands that only read. If one fails, an open transaction has lost no write, and may still commit. */
    private static final Set<String> READS = Set.of("get", "scan", "find", "history");

    private final CliSession session;
    private final CommandLines lines;
    private final SessionCommand metaCommands;

    StatementLoop(CliSession session, CommandLines lines) {
        this.session = session;
        this.lines = lines;
        this.metaCommands = new SessionCommand(session);
    }

    /**
     * Runs statements until the input ends or the user exits, and returns the exit code of the last failed command, or
     * 0 if none failed.
     *
     * @param bail whether to stop at the first failure
     */
    int run(boolean bail) throws IOException {
        int failed = ExitCode.DONE;
        while (!bail || failed == ExitCode.DONE) {
            int code;
            String statement = "";
            try {
                String next = lines.next();
                if (next == null) {
                    return failed;
                }
                statement = next;
                ShellWords.@Nullable Statement words = words(statement);
                if (words == null || words.words().isEmpty()) {
                    continue;
                }
                if (words.words().size() == 1
                        && List.of("exit", "quit").contains(words.words().get(0))) {
                    return failed;
                }
                code = confirmQuoting(words) ? run(words) : ExitCode.NO;
            } catch (ShellWords.IncompleteStatementException e) {
                session.messages().error(ErrorReport.text(e));
                showFailedStatement(statement, e.place());
                code = ExitCode.USAGE;
            } catch (UsageException e) {
                session.messages().error(ErrorReport.text(e));
                showFailedStatement(statement, -1);
                code = ExitCode.USAGE;
            }
            if (code != ExitCode.DONE) {
                failed = code;
                failTransaction(statement);
            }
        }
        return failed;
    }

    /**
     * Warns about probable quoting mistakes, and returns whether the statement may run. A user at a terminal is asked
     * to confirm, unless the statement is a read or a transaction is open. The transaction could time out during the
     * prompt, and can still be rolled back.
     */
    private boolean confirmQuoting(ShellWords.Statement statement) throws IOException {
        List<String> warnings = QuotingMistake.warnings(statement);
        if (warnings.isEmpty()
                || session.prompter() == null
                || SessionTransaction.isOpen(session)
                || READS.contains(statement.words().get(0))) {
            String location = lines.location().isEmpty() ? "" : lines.location() + ": ";
            warnings.forEach(warning -> session.messages().warning(location + warning));
            return true;
        }
        if (Confirmation.askOrContinue(session, warnings, "Run it anyway?")) {
            return true;
        }
        session.messages().error(Confirmation.CANCELLED);
        return false;
    }

    /**
     * Marks the open transaction as failed, so that its other writes cannot commit without those of a failed statement.
     * Does nothing if that statement is a read, or was typed at a terminal, where the user sees the error before
     * committing.
     */
    private void failTransaction(String statement) {
        if (session.shared() instanceof TransactionDatabaseProvider open
                && !lines.location().isEmpty()
                && !READS.contains(statement.strip().split("\\s", 2)[0])) {
            open.failAt(lines.location());
        }
    }

    private ShellWords.@Nullable Statement words(String statement) throws IOException {
        if (!SessionCommand.is(statement)) {
            return ShellWords.parse(statement);
        }
        List<String> words = metaCommands.run(statement);
        return words == null ? null : new ShellWords.Statement(statement, words, List.of());
    }

    private int run(ShellWords.Statement statement) throws IOException {
        List<String> words = statement.words();
        long startNanos = System.nanoTime();
        session.refusedArgument(-1);
        int code;
        if (words.equals(List.of("help"))) {
            session.out().text(CommandTree.summary(session) + SessionCommand.help());
            session.out().flush();
            code = ExitCode.DONE;
        } else {
            code = new Cli(session).run(words.toArray(new String[0]));
        }
        if (code != ExitCode.DONE) {
            int word = session.refusedArgument();
            List<Integer> begins = statement.begins();
            showFailedStatement(
                    statement.text(),
                    word < 0 || begins.isEmpty()
                            ? -1
                            : word < begins.size()
                                    ? begins.get(word)
                                    : statement.text().stripTrailing().length());
        }
        if (metaCommands.timing()) {
            session.messages()
                    .line("Time: %s ms"
                            .formatted(String.format(Locale.ROOT, "%,.3f", (System.nanoTime() - startNanos) / 1e6)));
        }
        return code;
    }

    /**
     * Prints a failed statement with a caret under the error. If the error's position is unknown, prints the statement
     * only if it came from a script.
     *
     * @param errorIndex the error's character index in the statement; -1 if unknown
     */
    private void showFailedStatement(String statement, int errorIndex) {
        String before = lines.location().isEmpty() ? "  " : "  " + lines.location() + ": ";
        if (errorIndex >= 0) {
            session.messages().line(ErrorCaret.under(before, statement, errorIndex));
        } else if (!lines.location().isEmpty()) {
            session.messages().line(before + Text.printable(statement.strip()));
        }
    }
}
