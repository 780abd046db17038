package io.blockdb.postgres.source;

import java.util.List;
import java.util.stream.Collectors;

/** The follower cannot go on until a person acts. */
public final class FollowException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final boolean refusal;
    private final boolean logLost;
    private final String problem;
    private final String[] statements;
    private final FollowException[] parts;

    private FollowException(boolean refusal, boolean logLost, String problem, String cure, String... statements) {
        super(problem + ". " + cure);
        this.refusal = refusal;
        this.logLost = logLost;
        this.problem = problem;
        this.statements = statements;
        this.parts = new FollowException[0];
    }

    private FollowException(List<FollowException> parts) {
        super(parts.get(0).getMessage());
        FollowException first = parts.get(0);
        this.refusal = first.refusal;
        this.logLost = first.logLost;
        this.problem = first.problem;
        this.statements = first.statements;
        this.parts = parts.toArray(FollowException[]::new);
    }

    /** Something cannot be followed as it is set up. */
    public static FollowException refusal(String problem, String cure, String... statements) {
        return new FollowException(true, false, problem, cure, statements);
    }

    /** Reports several at once. The result has the message of the first. */
    public static FollowException all(List<FollowException> failures) {
        return new FollowException(
                failures.stream().flatMap(failure -> failure.each().stream()).toList());
    }

    /** The failures that it reports, each with one message. */
    public List<FollowException> each() {
        return parts.length == 0 ? List.of(this) : List.of(parts);
    }

    /** The slot does not continue the ledger. */
    public static FollowException lostLog(String problem) {
        return new FollowException(
                false,
                true,
                problem,
                "Changes may be missing. If both addresses are right, run follow with --repair: it"
                        + " records the gap, resynchronises the records with the rows, and continues");
    }

    /**
     * The ledger has followed this server's successor. An address with both hosts leads here while the successor is
     * down.
     */
    static FollowException formerPrimary(String problem) {
        return new FollowException(
                false,
                true,
                problem,
                "Stop this server, and follow the present primary. Only if this server replaces that one, run follow with --repair:"
                        + " it records a gap, and sets the records back to this server's rows");
    }

    /** A promoted standby continues the ledger, but lacks the slot. */
    public static FollowException lostByPromotion(String problem) {
        return new FollowException(
                false,
                true,
                problem,
                "Changes may be missing. Run follow with --failover: after each such promotion, it"
                        + " records the gap, resynchronises the records with the rows, and continues. --repair"
                        + " does that once");
    }

    /** The slot is sound, but the log may lack changes. */
    public static FollowException needsRepair(String problem) {
        return new FollowException(
                false,
                false,
                problem,
                "Run follow with --repair: it records that, resynchronises the records with the rows,"
                        + " and continues");
    }

    public boolean isLogLost() {
        return logLost;
    }

    public String problem() {
        return problem;
    }

    /** The message with its statements in one line, for a warning. */
    public String withStatements() {
        return each().stream().map(FollowException::line).collect(Collectors.joining(" Also, "));
    }

    private String line() {
        return getMessage() + (statements.length == 0 ? "" : ": " + String.join(" ", statements));
    }

    /** Whether the set-up is at fault. Otherwise the history may lack changes. */
    public boolean isRefusal() {
        return refusal;
    }

    /** What a person should run. */
    public List<String> statements() {
        return List.of(statements);
    }
}
