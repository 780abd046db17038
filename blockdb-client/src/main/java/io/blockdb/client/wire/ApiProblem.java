package io.blockdb.client.wire;

import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An error response, with the problem details of RFC 9457 and the fields that BlockDB adds.
 *
 * @param ours whether a BlockDB server rejected the request; false for a proxy, another program or an unknown path
 * @param error the name of the error, such as {@code DuplicateKey}
 * @param operations the zero-based indexes of the batch's rejected operations; empty if none is named
 * @param erasureSequence the sequence of the entry that erased the requested value; -1 if there is none
 * @param reason a more specific error code, or the state of an ended transaction; null if the server sends neither
 * @param currentSequence the sequence of the newest revision of the key whose condition failed; -1 if there is none
 * @param retrySafe whether the server declares the request safe to retry; null if it does not say
 * @param retryAfter the value of {@code Retry-After}; null if there is none
 */
public record ApiProblem(
        int status,
        boolean ours,
        String error,
        String message,
        List<Integer> operations,
        long erasureSequence,
        @Nullable String reason,
        long currentSequence,
        @Nullable Boolean retrySafe,
        @Nullable Duration retryAfter) {
    private static final int EXCERPT_LENGTH = 200;
    private static final String ABORTED = "aborted";
    private static final String NO_SUCH_MOMENT = "NO_SUCH_MOMENT";
    private static final String NO_SUCH_PATH = "NO_SUCH_PATH";

    /**
     * The prefix of the field {@code type} in every BlockDB error. It distinguishes them from gateways' errors, which
     * can also be JSON with an error and a message.
     */
    private static final String OUR_TYPE = "urn:blockdb:problem:";

    /** Creates the error for a request in an aborted transaction. */
    static ApiProblem aborted(String why) {
        String message = "the transaction was aborted: " + why + "; begin a new one";
        return new ApiProblem(410, true, "TransactionEnded", message, List.of(), -1, ABORTED, -1, null, null);
    }

    /** Creates the error for a read at a point in time that the database does not have. */
    public static ApiProblem missingMoment(String message) {
        return new ApiProblem(404, true, "NotFound", message, List.of(), -1, NO_SUCH_MOMENT, -1, null, null);
    }

    /** Creates a BlockDB error without any optional fields. */
    public static ApiProblem of(int status, String error, String message) {
        return new ApiProblem(status, true, error, message, List.of(), -1, null, -1, null, null);
    }

    /**
     * Parses an error response. Anything but a well-formed BlockDB error gives a problem whose {@link #ours} is false.
     */
    public static ApiProblem of(ApiResponse response) {
        try {
            ResponseFields fields = response.fields();
            if (!response.isJson()
                    || response.status() < 400
                    || response.status() != fields.number("status")
                    || !fields.text("type").equals(OUR_TYPE + fields.text("error"))) {
                return foreign(response, null);
            }
            // An unknown route usually means a wrong path in the server's URL. It must never be read as "key absent".
            return NO_SUCH_PATH.equals(fields.textOrNull("reason"))
                    ? foreign(response, NO_SUCH_PATH)
                    : of(response.status(), fields, response.retryAfter());
        } catch (IOException e) {
            return foreign(response, null);
        }
    }

    /** Parses the error event with which a server ends a change stream. */
    public static ApiProblem of(ServerEvent event) throws IOException {
        ResponseFields fields = event.fields();
        return of((int) Math.min(fields.number("status", 500), 599), fields, null);
    }

    private static ApiProblem of(int status, ResponseFields fields, @Nullable Duration retryAfter) throws IOException {
        List<Integer> operations = new ArrayList<>();
        for (Long operation : fields.items("operations", Long.class)) {
            operations.add(operation.intValue());
        }
        if (operations.isEmpty() && fields.has("operation")) {
            operations.add((int) fields.count("operation"));
        }
        return new ApiProblem(
                status,
                true,
                fields.text("error"),
                fields.text("message"),
                List.copyOf(operations),
                fields.number("erasure_sequence", -1),
                fields.has("reason") ? fields.text("reason") : fields.textOrNull("state"),
                fields.number("current_sequence", -1),
                fields.has("retry_safe") ? fields.isTrue("retry_safe") : null,
                retryAfter);
    }

    /**
     * Creates the problem for a response that is not a BlockDB error. Its message quotes the start of the body on one
     * line, without control characters.
     */
    private static ApiProblem foreign(ApiResponse response, @Nullable String reason) {
        byte[] body = response.body();
        String text = new String(body, 0, Math.min(body.length, EXCERPT_LENGTH), StandardCharsets.UTF_8)
                .replaceAll("[\\p{Cntrl}\\s]+", " ")
                .strip();
        String message = "not an answer from BlockDB: " + (text.isEmpty() ? "(empty)" : text);
        return new ApiProblem(
                response.status(), false, "HTTP", message, List.of(), -1, reason, -1, null, response.retryAfter());
    }

    /** Returns whether a BlockDB server reports that it has no such route, as an older release may. */
    public boolean isUnknownRoute() {
        return NO_SUCH_PATH.equals(reason) || (ours && status == 405);
    }

    /**
     * Returns whether a BlockDB server reports that the requested entry does not exist. Errors for a missing route,
     * ledger or point in time have the same code, but also a {@link #reason}, and give false.
     */
    public boolean isAbsence() {
        return code() == ErrorCode.NOT_FOUND && reason == null;
    }

    /**
     * Returns whether the requested point in time does not exist: a future timestamp, or a block that the ledger lacks.
     */
    public boolean isMissingMoment() {
        return NO_SUCH_MOMENT.equals(reason);
    }

    /**
     * Returns whether this error guarantees that the request was not executed. A proxy's error never does, because the
     * proxy may have forwarded the request.
     */
    boolean isCertain() {
        return isUnknownRoute() || (ours && (status < 500 || status == 503 || status == 507));
    }

    /** Returns the error code for the error's name, or {@link ErrorCode#INTERNAL} for an unknown name. */
    public ErrorCode code() {
        return switch (error) {
            case "InvalidRequest" -> ErrorCode.INVALID;
            case "Unauthorized" -> ErrorCode.UNAUTHORIZED;
            case "Forbidden" -> ErrorCode.FORBIDDEN;
            case "NotFound" -> ErrorCode.NOT_FOUND;
            case "DuplicateKey" -> ErrorCode.DUPLICATE_KEY;
            case "Conflict", "TransactionEnded" -> "DEADLOCK".equals(reason) ? ErrorCode.DEADLOCK : ErrorCode.CONFLICT;
            case "Locked" -> ErrorCode.LOCKED;
            case "Erased" -> ErrorCode.ERASED;
            case "TooLarge" -> ErrorCode.TOO_LARGE;
            case "RateLimited" -> ErrorCode.BUSY;
            case "ReadOnly" -> ErrorCode.READ_ONLY;
            case "NotReady" -> ErrorCode.UNAVAILABLE;
            case "NoLeader" -> ErrorCode.NO_LEADER;
            case "Timeout" -> ErrorCode.DEADLINE;
            case "DiskFull" -> ErrorCode.DISK_FULL;
            default -> ErrorCode.INTERNAL;
        };
    }

    /** Returns whether a proxy reports that its server is down or too slow (status 502 to 504). */
    public boolean isGatewayFailure() {
        return !ours && status >= 502 && status <= 504;
    }

    /** Returns whether the error, from the server or a proxy, is temporary, so that a retry may succeed. */
    public boolean isTransient() {
        return status == 408
                || status == 429
                || (status >= 502 && status <= 504)
                || (status > 504 && !ours)
                || isTransactionBusy();
    }

    /** Returns whether the server is still processing an earlier request of the same transaction. */
    public boolean isTransactionBusy() {
        return "TRANSACTION_BUSY".equals(reason);
    }

    /** Returns whether the request's transaction has ended without committing. */
    public boolean isTransactionAborted() {
        return ABORTED.equals(reason) || "TRANSACTION_ENDED".equals(reason);
    }
}
