package io.blockdb.witness;

/**
 * What a witness answers to an {@link AddCheckpointRequest}.
 *
 * @param status one of the constants, which are statuses of HTTP
 * @param body the signature line if it is {@link #COSIGNED}, the size for {@link #OTHER_SIZE}, and otherwise the reason
 */
public record AddCheckpointResponse(int status, String body) {
    public static final int COSIGNED = 200;
    public static final int MALFORMED = 400;
    public static final int UNTRUSTED = 403;
    public static final int UNKNOWN_LOG = 404;
    public static final int OTHER_SIZE = 409;
    public static final int INCONSISTENT = 422;

    /** The media type of the body. */
    public String type() {
        return status == OTHER_SIZE ? "text/x.tlog.size" : "text/plain; charset=utf-8";
    }
}
