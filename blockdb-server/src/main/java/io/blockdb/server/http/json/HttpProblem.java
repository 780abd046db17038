package io.blockdb.server.http.json;

import io.blockdb.service.ReadNotes;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * An exception that describes an HTTP error response: RFC 9457 problem details, with BlockDB's extension fields.
 *
 * <p>Threading: not thread-safe.
 */
public final class HttpProblem extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The kinds of problems, each with its HTTP status. */
    public enum Kind {
        /** The request is not valid. */
        INVALID_REQUEST(400, "InvalidRequest"),
        /** The caller is not authenticated. */
        UNAUTHORIZED(401, "Unauthorized"),
        /** The caller lacks the required permission. */
        FORBIDDEN(403, "Forbidden"),
        /** The requested key, path or other resource does not exist. */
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
        /** The transaction is no longer open: it has already committed or been aborted. */
        TRANSACTION_ENDED(410, "TransactionEnded"),
        /** A condition in a header does not hold. */
        PRECONDITION_FAILED(412, "PreconditionFailed"),
        /** The request exceeds a size limit. */
        TOO_LARGE(413, "TooLarge"),
        /** The body has an unsupported type. */
        UNSUPPORTED_MEDIA_TYPE(415, "UnsupportedMediaType"),
        /** The request timed out waiting for a lock that another transaction holds. */
        LOCKED(423, "Locked"),
        /** There are too many requests. */
        RATE_LIMITED(429, "RateLimited"),
        /** The server has had an internal error, or has found corruption. */
        INTERNAL(500, "Internal"),
        /** The database currently accepts no writes. */
        READ_ONLY(503, "ReadOnly"),
        /** The server is not ready, or is overloaded. */
        NOT_READY(503, "NotReady"),
        /** The cluster has no leader now. */
        NO_LEADER(503, "NoLeader"),
        /** The request timed out, or it is otherwise unknown whether it took effect. */
        TIMEOUT(504, "Timeout"),
        /** The disk is nearly full. */
        DISK_FULL(507, "DiskFull");

        private final int status;
        private final String error;

        Kind(int status, String error) {
            this.status = status;
            this.error = error;
        }

        /**
         * Returns the default kind for an HTTP status. An unlisted status maps to {@link #INVALID_REQUEST} below 500,
         * and to {@link #INTERNAL} otherwise.
         */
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

        public int status() {
            return status;
        }

        /** Returns this kind's name in the response's field {@code error}. */
        public String error() {
            return error;
        }
    }

    private final Kind kind;
    private final transient Map<String, Object> extensionFields = new TreeMap<>();
    private int retryAfterSeconds;

    /** Creates a problem with a message for the user. It has no stack trace. */
    public HttpProblem(Kind kind, String message) {
        super(message, null, false, false);
        this.kind = kind;
    }

    /** Creates a problem with status 400 ({@link Kind#INVALID_REQUEST}). */
    public static HttpProblem invalid(String message) {
        return new HttpProblem(Kind.INVALID_REQUEST, message);
    }

    /**
     * Adds an extension field to the response. Its value must be a string, a number, a boolean, or a list of numbers.
     *
     * @return this problem
     */
    public HttpProblem with(String name, Object value) {
        extensionFields.put(name, value instanceof List<?> list ? List.copyOf(list) : value);
        return this;
    }

    /** Returns a copy with the warnings of a historical read, both appended to the message and as extension fields. */
    public HttpProblem with(ReadNotes notes) {
        HttpProblem longer = new HttpProblem(kind, notes.after(text()));
        longer.extensionFields.putAll(extensionFields);
        longer.extensionFields.putAll(Json.fieldsOf(notes));
        return longer;
    }

    /**
     * Returns a copy whose message is prefixed with the name of the request's invalid part, such as {@code batch 2}.
     */
    public HttpProblem in(String part) {
        HttpProblem located = new HttpProblem(kind, part + ": " + getMessage());
        located.extensionFields.putAll(extensionFields);
        return located;
    }

    /**
     * Sets the {@code Retry-After} delay of the response.
     *
     * @return this problem
     */
    public HttpProblem retryAfter(int seconds) {
        retryAfterSeconds = seconds;
        return this;
    }

    public Kind kind() {
        return kind;
    }

    /** Returns the extension fields, by name. */
    public Map<String, Object> more() {
        return extensionFields;
    }

    /** Returns the {@code Retry-After} delay in seconds; 0 if none is set. */
    public int retryAfterSeconds() {
        return retryAfterSeconds;
    }

    /** Returns the message for the response's fields {@code detail} and {@code message}. */
    public String text() {
        String text = getMessage();
        return text == null ? kind.error() : text;
    }
}
