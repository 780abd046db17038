package io.blockdb.server.http;

import io.blockdb.db.ConflictException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.RefusedException;
import io.blockdb.server.admin.RunningException;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.transactions.NotOpenException;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import io.javalin.http.MethodNotAllowedResponse;
import io.javalin.http.NotFoundResponse;
import java.io.EOFException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts exceptions to HTTP error responses (RFC 9457 problem details). The details of an internal error go to the
 * log, and not to the caller.
 */
public final class ProblemMapper {
    private static final Logger LOG = LoggerFactory.getLogger(ProblemMapper.class);
    /**
     * The context attribute that holds a {@link BooleanSupplier}, which says whether a write can safely be retried if
     * its outcome is unknown.
     */
    public static final String RETRY_SAFE = "io.blockdb.retry-safe";

    private static final String ANSWERED = "io.blockdb.answered";
    public static final String TYPE = "application/problem+json";
    private static final int RETRY_AFTER_SECONDS = 1;

    /** The {@code Retry-After} value for a backup or verification that is rejected because another is running. */
    private static final int RUNNING_RETRY_AFTER_SECONDS = 10;

    private ProblemMapper() {}

    /**
     * Converts an exception to an error response, and logs it if it is an internal error or corruption.
     *
     * @param requestId the id of the request, for the log
     */
    public static HttpProblem of(Throwable thrown, String requestId) {
        Throwable failure = Task.cause(thrown);
        if (failure instanceof HttpProblem problem) {
            return problem;
        }
        if (failure instanceof HttpResponseException answered) {
            return answered(answered);
        }
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof NotOpenException closed) {
            return closed.state() == null
                    ? new HttpProblem(HttpProblem.Kind.CONFLICT, message).with("reason", "TRANSACTION_BUSY")
                    : new HttpProblem(HttpProblem.Kind.TRANSACTION_ENDED, message).with("state", closed.state());
        }
        ErrorCode code = ErrorCode.of(failure);
        HttpProblem problem = of(code, failure, message, requestId);
        if (failure instanceof RunningException) {
            problem.retryAfter(RUNNING_RETRY_AFTER_SECONDS);
        } else if (code.retrySafe() && code != ErrorCode.DEADLOCK) {
            problem.retryAfter(RETRY_AFTER_SECONDS);
        }
        if (failure instanceof NoSuchMomentException) {
            problem.with("reason", "NO_SUCH_MOMENT"); // tells clients that this 404 is not about a key
        }
        if (failure instanceof ErasedException erased) {
            problem.with("erasure_sequence", erased.erasureSequence());
        }
        return failure instanceof RefusedException refused && code != ErrorCode.LOCKED
                ? withRejectionDetails(problem, refused)
                : problem;
    }

    private static HttpProblem of(ErrorCode code, Throwable failure, String message, String requestId) {
        return switch (code) {
            case INVALID -> HttpProblem.invalid(InputSanitizer.message(message));
            case UNAUTHORIZED -> new HttpProblem(HttpProblem.Kind.UNAUTHORIZED, message);
            case FORBIDDEN -> new HttpProblem(HttpProblem.Kind.FORBIDDEN, message);
            case NOT_FOUND -> new HttpProblem(HttpProblem.Kind.NOT_FOUND, message);
            case DUPLICATE_KEY -> new HttpProblem(HttpProblem.Kind.DUPLICATE_KEY, message);
            case CONFLICT -> new HttpProblem(HttpProblem.Kind.CONFLICT, message);
            case DEADLOCK ->
                new HttpProblem(HttpProblem.Kind.CONFLICT, message + "; the transaction was aborted: begin it again")
                        .with("reason", "DEADLOCK");
            case LOCKED -> new HttpProblem(HttpProblem.Kind.LOCKED, message).with("reason", "LOCK_TIMEOUT");
            case ERASED ->
                new HttpProblem(
                        HttpProblem.Kind.ERASED,
                        failure instanceof ErasedException erased
                                ? "the value was erased: see _erasures, sequence " + erased.erasureSequence()
                                : message);
            case TOO_LARGE -> new HttpProblem(HttpProblem.Kind.TOO_LARGE, InputSanitizer.message(message));
            case BUSY -> new HttpProblem(HttpProblem.Kind.RATE_LIMITED, message);
            case READ_ONLY -> new HttpProblem(HttpProblem.Kind.READ_ONLY, message);
            case UNAVAILABLE -> new HttpProblem(HttpProblem.Kind.NOT_READY, message);
            case NO_LEADER -> new HttpProblem(HttpProblem.Kind.NO_LEADER, message);
            case DEADLINE -> new HttpProblem(HttpProblem.Kind.TIMEOUT, message + ", or raise server.request_timeout");
            case OUTCOME_UNKNOWN -> new HttpProblem(HttpProblem.Kind.TIMEOUT, "the outcome is unknown: " + message);
            case DISK_FULL -> new HttpProblem(HttpProblem.Kind.DISK_FULL, message);
            case DAMAGED -> {
                LOG.error("Request {} found corruption: {}", requestId, message);
                yield new HttpProblem(HttpProblem.Kind.INTERNAL, "the data is damaged: " + message);
            }
            case INTERNAL -> {
                LOG.error("Request {} failed", requestId, failure);
                yield new HttpProblem(HttpProblem.Kind.INTERNAL, "an internal error, described in the server's log");
            }
        };
    }

    /** Returns the error response, of the given kind, for a write whose condition does not hold. */
    public static HttpProblem failed(ConflictException conflict, HttpProblem.Kind kind) {
        return withRejectionDetails(new HttpProblem(kind, String.valueOf(conflict.getMessage())), conflict);
    }

    /** Adds the fields that say why a write was rejected, and which of its operations caused that. */
    private static HttpProblem withRejectionDetails(HttpProblem problem, RefusedException refused) {
        problem.with("reason", refused.reason().name());
        if (refused instanceof ConflictException conflict && conflict.sequence() >= 0) {
            problem.with("current_sequence", conflict.sequence());
        }
        if (!refused.operations().isEmpty()) {
            problem.with("operation", refused.operations().get(0)).with("operations", refused.operations());
        }
        return problem;
    }

    private static HttpProblem answered(HttpResponseException answered) {
        String message = String.valueOf(answered.getMessage());
        if (answered instanceof MethodNotAllowedResponse) {
            return new HttpProblem(HttpProblem.Kind.METHOD_NOT_ALLOWED, "this path does not support that method");
        }
        if (answered instanceof NotFoundResponse) {
            return new HttpProblem(HttpProblem.Kind.NOT_FOUND, "there is no such path: see /openapi.json")
                    .with("reason", "NO_SUCH_PATH"); // tells clients that this 404 is not about a key
        }
        return new HttpProblem(HttpProblem.Kind.of(answered.getStatus()), message);
    }

    /**
     * Sets the error response for an exception. A browser's {@code EventSource} gets a retryable error as an event
     * stream instead ({@link SseRetryResponse}).
     */
    static void answer(Context ctx, Throwable failure) {
        if (failure instanceof EOFException) {
            // The client has disconnected, so it will not receive the response.
            LOG.debug("A client closed the connection", failure);
        }
        HttpProblem problem = of(failure, RequestIds.of(ctx));
        BooleanSupplier retrySafe = ctx.attribute(RETRY_SAFE);
        if (retrySafe != null && problem.kind() == HttpProblem.Kind.TIMEOUT) {
            problem.with("retry_safe", retrySafe.getAsBoolean());
        }
        int retryAfterSeconds = problem.retryAfterSeconds();
        if (retryAfterSeconds > 0) {
            ctx.header("Retry-After", Integer.toString(retryAfterSeconds));
        }
        // Override the caching headers that the handler may have set for a successful response.
        ctx.header("Cache-Control", "no-store");
        ctx.removeHeader("ETag");
        JettyAccess.forgetCharset(ctx);
        answered(ctx);
        byte[] body = body(problem, problem.kind().status(), KeyPath.shown(ctx.path()));
        if (retryAfterSeconds > 0 && SseRetryResponse.isFor(ctx.path(), ctx.header("Accept"), ctx.userAgent())) {
            ctx.status(200).contentType(SseRetryResponse.TYPE).result(SseRetryResponse.stream(retryAfterSeconds, body));
            return;
        }
        ctx.status(problem.kind().status()).contentType(TYPE).result(body);
    }

    /** Sets a 504 response for a request that has timed out, unless the request already has a response. */
    static void answerLate(Context ctx, long millis) {
        if (Boolean.TRUE.equals(ctx.attribute(ANSWERED))) {
            return;
        }
        answer(ctx, late(millis));
    }

    /** Marks a request as having a response, so that a later timeout does not replace the response. */
    static void answered(Context ctx) {
        ctx.attribute(ANSWERED, true);
    }

    /** Returns the 504 error for a request that has timed out after {@code millis}. */
    public static HttpProblem late(long millis) {
        return new HttpProblem(HttpProblem.Kind.TIMEOUT, "no answer within " + millis + " ms: the outcome is unknown");
    }

    /**
     * Serialises an error response as JSON.
     *
     * @param status the HTTP status, which may be more specific than that of the problem's kind
     * @param instance the request's path
     */
    public static byte[] body(HttpProblem problem, int status, String instance) {
        return Json.object(json -> {
            json.writeStringField(
                    "type", "urn:blockdb:problem:" + problem.kind().error());
            json.writeStringField("title", problem.kind().error());
            json.writeNumberField("status", status);
            json.writeStringField("detail", problem.text());
            json.writeStringField("instance", InputSanitizer.text(instance));
            json.writeBooleanField("success", false);
            json.writeStringField("error", problem.kind().error());
            json.writeStringField("message", problem.text());
            Json.fields(json, problem.more());
        });
    }
}
