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
 * Runs statement after statement.
 *
 * <p>Threading: one thread at a time.
 */
final class StatementLoop {
    /** If one of these fails, an open transaction still has all its writes. */
    private static final Set<String> READS = Set.of("get", "scan", "find", "history");

    private final CliSession session;
    private final CommandLines lines;
    private final SessionCommand own;

    StatementLoop(CliSession session, CommandLines lines) {
        this.session = session;
        this.lines = lines;
        this.own = new SessionCommand(session);
    }

    /** Returns the exit code of the last command that failed; with {@code bail}, of the first one. */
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
                show(statement, e.place());
                code = ExitCode.USAGE;
            } catch (UsageException e) {
                session.messages().error(ErrorReport.text(e));
                show(statement, -1);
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
     * Warns if quoting changes a word, and returns whether the statement may run. A user at a terminal is asked first,
     * except before a read, and in a transaction, which could time out meanwhile and can still be rolled back.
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

    /** A user at a terminal sees the error before the commit. A script does not, and must not commit the rest. */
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
        List<String> words = own.run(statement);
        return words == null ? null : new ShellWords.Statement(statement, words, List.of());
    }

    private int run(ShellWords.Statement statement) throws IOException {
        List<String> words = statement.words();
        long begun = System.nanoTime();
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
            show(
                    statement.text(),
                    word < 0 || begins.isEmpty()
                            ? -1
                            : word < begins.size()
                                    ? begins.get(word)
                                    : statement.text().stripTrailing().length());
        }
        if (own.timing()) {
            session.messages()
                    .line("Time: %s ms"
                            .formatted(String.format(Locale.ROOT, "%,.3f", (System.nanoTime() - begun) / 1e6)));
        }
        return code;
    }

    /** Prints the failed statement if the user cannot see it, and marks the place of the error if it is known. */
    private void show(String statement, int place) {
        String before = lines.location().isEmpty() ? "  " : "  " + lines.location() + ": ";
        if (place >= 0) {
            session.messages().line(ErrorCaret.under(before, statement, place));
        } else if (!lines.location().isEmpty()) {
            session.messages().line(before + Text.printable(statement.strip()));
        }
    }
}
