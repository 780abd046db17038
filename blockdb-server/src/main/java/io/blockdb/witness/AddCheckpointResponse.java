package io.blockdb.witness;

/**
 * A witness's response to an {@link AddCheckpointRequest}.
 *
 * @param status the HTTP status, which is one of this class's constants
 * @param body the cosignature line for {@link #COSIGNED}, the witness's tree size for {@link #OTHER_SIZE}, and
 *     otherwise the reason for the rejection
 */
public record AddCheckpointResponse(int status, String body) {
    public static final int COSIGNED = 200;
    public static final int MALFORMED = 400;
    public static final int UNTRUSTED = 403;
    public static final int UNKNOWN_LOG = 404;
    public static final int OTHER_SIZE = 409;
    public static final int INCONSISTENT = 422;

    /** Returns the media type of the body. */
    public String type() {
        return status == OTHER_SIZE ? "text/x.tlog.size" : "text/plain; charset=utf-8";
    }
}
