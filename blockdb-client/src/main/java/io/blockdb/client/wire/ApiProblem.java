package io.blockdb.client.wire;

import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An answer that is no success, with the fields of RFC 9457 and those that the server adds.
 *
 * @param ours whether a BlockDB server has refused; false for a proxy or another program
 * @param error the refusal's name
 * @param erasureSequence -1 if there is none
 * @param reason which rule refused a write, or how a transaction has ended; null if the server does not say
 * @param currentSequence the newest revision of a failed condition's key; -1 if there is none
 * @param retrySafe whether the server says that the request is safe to repeat; null if it does not say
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

    /** Begins the type of each refusal of BlockDB. Gateways send JSON with an error and a message too. */
    private static final String OUR_TYPE = "urn:blockdb:problem:";

    /** The refusal of a request in a transaction that was aborted. */
    static ApiProblem aborted(String why) {
        String message = "the transaction was aborted: " + why + "; begin a new one";
        return new ApiProblem(410, true, "TransactionEnded", message, List.of(), -1, ABORTED, -1, null, null);
    }

    /** The refusal of a read at a moment that the database does not have. */
    public static ApiProblem missingMoment(String message) {
        return new ApiProblem(404, true, "NotFound", message, List.of(), -1, NO_SUCH_MOMENT, -1, null, null);
    }

    /** A refusal without further fields. */
    public static ApiProblem of(int status, String error, String message) {
        return new ApiProblem(status, true, error, message, List.of(), -1, null, -1, null, null);
    }

    /** Reads an answer. */
    public static ApiProblem of(ApiResponse response) {
        try {
            ResponseFields fields = response.fields();
            if (!response.isJson()
                    || response.status() < 400
                    || response.status() != fields.number("status")
                    || !fields.text("type").equals(OUR_TYPE + fields.text("error"))) {
                return foreign(response, null);
            }
            // An unknown route usually means a wrong path in the server's address, and never that a key is absent.
            return NO_SUCH_PATH.equals(fields.textOrNull("reason"))
                    ? foreign(response, NO_SUCH_PATH)
                    : of(response.status(), fields, response.retryAfter());
        } catch (IOException e) {
            return foreign(response, null);
        }
    }

    /** Reads the event with which a server ends a watch. */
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

    /** The message has the beginning of the body in one line, without control characters. */
    private static ApiProblem foreign(ApiResponse response, @Nullable String reason) {
        byte[] body = response.body();
        String text = new String(body, 0, Math.min(body.length, EXCERPT_LENGTH), StandardCharsets.UTF_8)
                .replaceAll("[\\p{Cntrl}\\s]+", " ")
                .strip();
        String message = "not an answer from BlockDB: " + (text.isEmpty() ? "(empty)" : text);
        return new ApiProblem(
                response.status(), false, "HTTP", message, List.of(), -1, reason, -1, null, response.retryAfter());
    }

    /** Whether a BlockDB server has answered that it has no such route. It may be of an older release. */
    public boolean isUnknownRoute() {
        return NO_SUCH_PATH.equals(reason) || (ours && status == 405);
    }

    /** Whether a BlockDB server says that it has no such entry. A missing route, ledger or moment has a reason. */
    public boolean isAbsence() {
        return code() == ErrorCode.NOT_FOUND && reason == null;
    }

    /** Whether the time that was asked for is in the future, or there is no such block. */
    public boolean isMissingMoment() {
        return NO_SUCH_MOMENT.equals(reason);
    }

    /** Whether the request was certainly not carried out. A proxy may have passed it on, whatever its status says. */
    boolean isCertain() {
        return isUnknownRoute() || (ours && (status < 500 || status == 503 || status == 507));
    }

    /** The kind of the failure. */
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

    /** Whether a proxy answers in place of a server that is down or too slow. */
    public boolean isGatewayFailure() {
        return !ours && status >= 502 && status <= 504;
    }

    /** Whether the server, or a proxy before it, cannot answer now but may soon. */
    public boolean isTransient() {
        return status == 408
                || status == 429
                || (status >= 502 && status <= 504)
                || (status > 504 && !ours)
                || isTransactionBusy();
    }

    /** Whether the server still works on an earlier request of a transaction. */
    public boolean isTransactionBusy() {
        return "TRANSACTION_BUSY".equals(reason);
    }

    /** Whether a transaction has ended without a commit. */
    public boolean isTransactionAborted() {
        return ABORTED.equals(reason) || "TRANSACTION_ENDED".equals(reason);
    }
}
