package io.blockdb.server.http.json;

import io.blockdb.service.ReadNotes;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * An error response: a problem as defined by RFC 9457, with additional fields of BlockDB.
 *
 * <p>Threading: one thread at a time.
 */
public final class HttpProblem extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The kinds of problems, each with its HTTP status. */
    public enum Kind {
        /** The request is not valid. */
        INVALID_REQUEST(400, "InvalidRequest"),
        /** The caller is not authenticated. */
        UNAUTHORIZED(401, "Unauthorized"),
        /** The caller lacks the right. */
        FORBIDDEN(403, "Forbidden"),
        /** It does not exist. */
        NOT_FOUND(404, "NotFound"),
        /** The path does not support the method. */
        METHOD_NOT_ALLOWED(405, "MethodNotAllowed"),
        /** The response is not available in any media type that the request accepts. */
        NOT_ACCEPTABLE(406, "NotAcceptable"),
        /** A key in a write-once table already has another value. */
        DUPLICATE_KEY(409, "DuplicateKey"),
        /** The request conflicts with the current state. */
        CONFLICT(409, "Conflict"),
        /** The value was erased. */
        ERASED(410, "Erased"),
        /** The transaction has ended without a commit. */
        TRANSACTION_ENDED(410, "TransactionEnded"),
        /** A condition in a header does not hold. */
        PRECONDITION_FAILED(412, "PreconditionFailed"),
        /** A limit is exceeded. */
        TOO_LARGE(413, "TooLarge"),
        /** The body has an unsupported type. */
        UNSUPPORTED_MEDIA_TYPE(415, "UnsupportedMediaType"),
        /** Another transaction has locked the key for too long. */
        LOCKED(423, "Locked"),
        /** There are too many requests. */
        RATE_LIMITED(429, "RateLimited"),
        /** An error in the server. */
        INTERNAL(500, "Internal"),
        /** Writes are not possible now. */
        READ_ONLY(503, "ReadOnly"),
        /** The server is not ready, or is overloaded. */
        NOT_READY(503, "NotReady"),
        /** The cluster has no leader now. */
        NO_LEADER(503, "NoLeader"),
        /** It is not known whether the request was carried out. */
        TIMEOUT(504, "Timeout"),
        /** The disk is nearly full. */
        DISK_FULL(507, "DiskFull");

        private final int status;
        private final String error;

        Kind(int status, String error) {
            this.status = status;
            this.error = error;
        }

        /** The default kind for a status. */
        public static Kind of(int status) {
            if (status == CONFLICT.status) {
                return CONFLICT;
            }
            if (status == NOT_READY.status) {
                return NOT_READY;
            }
            for (Kind kind : values()) {
                if (kind.status == status) {
                    return kind;
                }
            }
            return status < INTERNAL.status ? INVALID_REQUEST : INTERNAL;
        }

        /** The HTTP status. */
        public int status() {
            return status;
        }

        /** The name, as in the field {@code error}. */
        public String error() {
            return error;
        }
    }

    private final Kind kind;
    private final transient Map<String, Object> more = new TreeMap<>();
    private int retryAfterSeconds;

    /** A problem with a message for the user. */
    public HttpProblem(Kind kind, String message) {
        super(message, null, false, false);
        this.kind = kind;
    }

    /** An {@link Kind#INVALID_REQUEST}. */
    public static HttpProblem invalid(String message) {
        return new HttpProblem(Kind.INVALID_REQUEST, message);
    }

    /**
     * Adds a field: a string, a number, a boolean, or a list of numbers.
     *
     * @return this
     */
    public HttpProblem with(String name, Object value) {
        more.put(name, value instanceof List<?> list ? List.copyOf(list) : value);
        return this;
    }

    /** The same problem, with notes after its message, and in fields for programs. */
    public HttpProblem with(ReadNotes notes) {
        HttpProblem longer = new HttpProblem(kind, notes.after(text()));
        longer.more.putAll(more);
        longer.more.putAll(Json.fieldsOf(notes));
        return longer;
    }

    /** The same problem, with the part of the request that has it before its message. */
    public HttpProblem in(String part) {
        HttpProblem located = new HttpProblem(kind, part + ": " + getMessage());
        located.more.putAll(more);
        return located;
    }

    /**
     * Sets the time after which the client should repeat the request.
     *
     * @return this
     */
    public HttpProblem retryAfter(int seconds) {
        retryAfterSeconds = seconds;
        return this;
    }

    /** The kind of the problem. */
    public Kind kind() {
        return kind;
    }

    /** The additional fields of this problem. */
    public Map<String, Object> more() {
        return more;
    }

    /** Seconds after which the client should repeat the request; 0: not specified. */
    public int retryAfterSeconds() {
        return retryAfterSeconds;
    }

    /** The text in {@code detail} and {@code message}. */
    public String text() {
        String text = getMessage();
        return text == null ? kind.error() : text;
    }
}
