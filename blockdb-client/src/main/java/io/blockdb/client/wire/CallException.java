package io.blockdb.client.wire;

import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A call has failed. The Java client and the command line turn this into the exceptions of their users. */
public final class CallException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** How the last attempt has ended. */
    public enum Kind {
        /** Nothing was sent, and waiting does not help, as with a wrong certificate. */
        UNUSABLE,
        /** Nothing was sent. */
        NOT_SENT,
        /** The request may have arrived, but no answer has. */
        UNANSWERED,
        /** The answer does not follow the protocol. */
        MALFORMED,
        /** The answer has a status of 400 or more. */
        REFUSED
    }

    private final Kind kind;
    private final transient ApiRequest request;
    private final transient @Nullable ApiProblem problem;
    private boolean inDoubt;

    /** A failure without a refusal. */
    public CallException(Kind kind, ApiRequest request, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
        this.request = request;
        this.problem = null;
    }

    /** The failure of an answer that is no success, or that comes from another program. */
    public CallException(ApiRequest request, URI server, ApiProblem problem) {
        super(message(ApiConnection.hostAndPort(server), problem));
        this.kind = problem.status() >= 400 ? Kind.REFUSED : Kind.MALFORMED;
        this.request = request;
        this.problem = problem;
    }

    private static String message(String place, ApiProblem problem) {
        if (problem.isGatewayFailure()) {
            return place + " answers like a proxy that cannot reach its server (status " + problem.status() + ")";
        }
        if (!problem.ours()) {
            return "the server at " + place + " is not a BlockDB server, or has another version (status "
                    + problem.status() + ")";
        }
        return switch (problem.error()) {
            case "Unauthorized" -> place + " requires authentication: " + problem.message();
            case "Internal" -> "the server at " + place + " failed: " + problem.message();
            default -> problem.message();
        };
    }

    /** How the last attempt has ended. */
    public Kind kind() {
        return kind;
    }

    /** What was asked. */
    public ApiRequest request() {
        return request;
    }

    /** The answer, if it is no success or comes from another program; otherwise null. */
    public @Nullable ApiProblem problem() {
        return problem;
    }

    /** How long the server asks to wait; null if it does not say. */
    public @Nullable Duration retryAfter() {
        return problem == null ? null : problem.retryAfter();
    }

    /** Whether it was a write that may have been carried out. */
    public boolean isInDoubt() {
        return inDoubt;
    }

    public CallException inDoubt(boolean doubt) {
        inDoubt = doubt;
        return this;
    }

    /** Whether the last answer was a refusal with this code, whatever an earlier attempt has done. */
    boolean is(ErrorCode code) {
        return problem != null && problem.code() == code;
    }

    @Override
    public ErrorCode code() {
        if (inDoubt) {
            return ErrorCode.OUTCOME_UNKNOWN;
        }
        return problem != null ? problem.code() : kind == Kind.MALFORMED ? ErrorCode.INTERNAL : ErrorCode.UNAVAILABLE;
    }
}
