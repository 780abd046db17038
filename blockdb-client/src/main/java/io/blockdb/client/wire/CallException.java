package io.blockdb.client.wire;

import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The failure of an API call, classified by how far the request got. The Java client and the command line convert it to
 * their own exceptions.
 */
public final class CallException extends IOException implements ErrorCode.Source {
    private static final long serialVersionUID = 1L;

    /** How the last attempt of a call failed. */
    public enum Kind {
        /** The request was not sent, and a retry would not help, as with an untrusted certificate. */
        UNUSABLE,
        /** The request was not sent because no connection could be opened, so a retry is safe. */
        NOT_SENT,
        /** The request may have reached the server, but no response arrived. */
        UNANSWERED,
        /** The response violates the protocol. */
        MALFORMED,
        /** The response has a status of 400 or above. */
        REFUSED
    }

    private final Kind kind;
    private final transient ApiRequest request;
    private final transient @Nullable ApiProblem problem;
    private boolean inDoubt;

    /** Creates a failure that has no error response, such as a timeout. */
    public CallException(Kind kind, ApiRequest request, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
        this.request = request;
        this.problem = null;
    }

    /** Creates the failure for an error response, or for a response that does not come from BlockDB. */
    public CallException(ApiRequest request, URI server, ApiProblem problem) {
        super(message(ApiConnection.hostAndPort(server), problem));
        this.kind = problem.status() >= 400 ? Kind.REFUSED : Kind.MALFORMED;
        this.request = request;
        this.problem = problem;
    }

    private static String message(String hostAndPort, ApiProblem problem) {
        if (problem.isGatewayFailure()) {
            return hostAndPort + " answers like a proxy that cannot reach its server (status " + problem.status() + ")";
        }
        if (!problem.ours()) {
            return "the server at " + hostAndPort + " is not a BlockDB server, or has another version (status "
                    + problem.status() + ")";
        }
        return switch (problem.error()) {
            case "Unauthorized" -> hostAndPort + " requires authentication: " + problem.message();
            case "Internal" -> "the server at " + hostAndPort + " failed: " + problem.message();
            default -> problem.message();
        };
    }

    /** Returns how the call's last attempt failed. */
    public Kind kind() {
        return kind;
    }

    /** Returns the request that failed. */
    public ApiRequest request() {
        return request;
    }

    /** Returns the error response, or the response that did not come from BlockDB. Null for any other failure. */
    public @Nullable ApiProblem problem() {
        return problem;
    }

    /** Returns the error response's {@code Retry-After}, or null if there is none. */
    public @Nullable Duration retryAfter() {
        return problem == null ? null : problem.retryAfter();
    }

    /** Returns whether the call was a write that may have committed despite this failure. */
    public boolean isInDoubt() {
        return inDoubt;
    }

    public CallException inDoubt(boolean doubt) {
        inDoubt = doubt;
        return this;
    }

    /**
     * Returns whether the last response was an error with the given code. Unlike {@link #code}, this ignores whether an
     * earlier attempt may have committed.
     */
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
