package io.blockdb.cli.follow;

import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.text.Text;

/** The follower cannot go on until a person acts. */
final class FollowException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final int exitCode;
    private final boolean logLost;
    private final String problem;
    private final String[] statements;

    private FollowException(int exitCode, boolean logLost, String problem, String cure, String... statements) {
        super(problem + ". " + cure);
        this.exitCode = exitCode;
        this.logLost = logLost;
        this.problem = problem;
        this.statements = statements;
    }

    /** Something cannot be followed as it is set up. */
    static FollowException refusal(String problem, String cure, String... statements) {
        return new FollowException(ExitCode.USAGE, false, problem, cure, statements);
    }

    /** The slot does not continue the ledger. */
    static FollowException lostLog(String problem) {
        return new FollowException(
                ExitCode.NO,
                true,
                problem,
                "Changes may be missing. If both addresses are right, run follow with --repair: it records the gap,"
                        + " makes the records equal to the rows, and goes on");
    }

    /** The slot is sound, but the log may lack changes. */
    static FollowException needsRepair(String problem) {
        return new FollowException(
                ExitCode.NO,
                false,
                problem,
                "Run follow with --repair: it records that, makes the records equal to the rows, and goes on");
    }

    boolean isLogLost() {
        return logLost;
    }

    String problem() {
        return problem;
    }

    /** The message with its statements in one line, for a warning. */
    String withStatements() {
        return getMessage() + (statements.length == 0 ? "" : ": " + String.join(" ", statements));
    }

    /** Prints the message, and each statement on a line of its own. Returns the exit code. */
    int report(ErrorOutput messages) {
        messages.error(getMessage() + (statements.length == 0 ? "" : ":"));
        for (String statement : statements) {
            messages.line("  " + Text.printable(statement));
        }
        for (Throwable other : getSuppressed()) {
            if (other instanceof FollowException refusal) {
                refusal.report(messages);
            }
        }
        return exitCode;
    }
}
