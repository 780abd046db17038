package io.blockdb.postgres.source;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Thrown when the connector cannot continue until an operator intervenes. It states the problem and the remedy, often
 * with statements to run.
 */
public final class FollowException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final boolean refusal;
    private final boolean logLost;
    private final String problem;
    private final String[] statements;
    private final FollowException[] parts;

    private FollowException(boolean refusal, boolean logLost, String problem, String remedy, String... statements) {
        super(problem + ". " + remedy);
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

    /**
     * Returns an exception for a configuration problem: the settings, privileges or definition of something prevent
     * capturing it.
     */
    public static FollowException refusal(String problem, String remedy, String... statements) {
        return new FollowException(true, false, problem, remedy, statements);
    }

    /** Combines several failures into one exception, which has the message of the first. */
    public static FollowException all(List<FollowException> failures) {
        return new FollowException(
                failures.stream().flatMap(failure -> failure.each().stream()).toList());
    }

    /** Returns the individual failures that this exception combines, or just itself. */
    public List<FollowException> each() {
        return parts.length == 0 ? List.of(this) : List.of(parts);
    }

    /**
     * Returns an exception for a replication slot or WAL history that cannot resume at the ledger's position, so that
     * changes may be lost.
     */
    public static FollowException lostLog(String problem) {
        return new FollowException(
                false,
                true,
                problem,
                "Changes may be missing. If both addresses are right, run follow with --repair: it"
                        + " records the gap, resynchronises the records with the rows, and continues");
    }

    /**
     * Returns an exception for a server that is a former primary: the ledger already has changes from the new primary.
     * A URL that lists both hosts leads to the former primary while the new one is down.
     */
    static FollowException formerPrimary(String problem) {
        return new FollowException(
                false,
                true,
                problem,
                "Stop this server, and follow the present primary. Only if this server replaces that one, run follow with --repair:"
                        + " it records a gap, and sets the records back to this server's rows");
    }

    /**
     * Returns an exception for a promoted standby that has the ledger's WAL history, but lacks the replication slot.
     */
    public static FollowException lostByPromotion(String problem) {
        return new FollowException(
                false,
                true,
                problem,
                "Changes may be missing. Run follow with --failover: after each such promotion, it"
                        + " records the gap, resynchronises the records with the rows, and continues. --repair"
                        + " does that once");
    }

    /** Returns an exception for a gap that requires {@code --repair}, although the replication slot is still usable. */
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

    /** Returns the messages of all combined failures with their corrective statements, in one line for a warning. */
    public String withStatements() {
        return each().stream().map(FollowException::line).collect(Collectors.joining(" Also, "));
    }

    private String line() {
        return getMessage() + (statements.length == 0 ? "" : ": " + String.join(" ", statements));
    }

    /**
     * Returns whether this is a configuration problem. Otherwise it is a recording gap: the history may lack changes.
     */
    public boolean isRefusal() {
        return refusal;
    }

    /** Returns the SQL statements or commands that an operator should run to correct the problem. */
    public List<String> statements() {
        return List.of(statements);
    }
}
