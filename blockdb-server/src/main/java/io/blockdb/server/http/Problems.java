package io.blockdb.server.http;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.ConflictException;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.LockTimeoutException;
import io.blockdb.db.LockedException;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.WithheldException;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.locks.DeadlockException;
import io.blockdb.raft.calls.NotServedException;
import io.blockdb.server.node.ChangeRefusedException;
import io.blockdb.server.node.NoLeaderException;
import io.blockdb.server.node.UnavailableException;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import io.javalin.http.MethodNotAllowedResponse;
import io.javalin.http.NotFoundResponse;
import java.io.EOFException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts failures to problems. The response contains only what the caller may know. */
public final class Problems {
    private static final Logger LOG = LoggerFactory.getLogger(Problems.class);
    /** The context attribute that says whether a write can safely be repeated if its outcome is unknown. */
    static final String RETRY_SAFE = "io.blockdb.retry-safe";

    private static final String ANSWERED = "io.blockdb.answered";
    static final String TYPE = "application/problem+json";
    private static final int RETRY_AFTER_SECONDS = 1;

    private Problems() {}

    /**
     * Converts a failure.
     *
     * @param request the id of the request, for the log
     */
    static Problem of(Throwable failure, String request) {
        if (failure instanceof Problem problem) {
            return problem;
        }
        if ((failure instanceof CompletionException
                        || failure instanceof ExecutionException
                        || failure instanceof UncheckedIOException)
                && failure.getCause() != null) {
            return of(failure.getCause(), request);
        }
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof RefusedException refused && !(failure instanceof LockedException)) {
            return refused(refused, message);
        }
        if (failure instanceof DeadlockException) {
            return new Problem(Problem.Kind.CONFLICT, message + "; the transaction was aborted: begin it again")
                    .with("reason", "DEADLOCK");
        }
        if (failure instanceof LockTimeoutException || failure instanceof LockedException) {
            return new Problem(Problem.Kind.LOCKED, message)
                    .with("reason", "LOCK_TIMEOUT")
                    .retryAfter(RETRY_AFTER_SECONDS);
        }
        if (failure instanceof ErasedException erased) {
            return new Problem(
                            Problem.Kind.ERASED,
                            "the value was erased: see _erasures, sequence " + erased.erasureSequence())
                    .with("erasure_sequence", erased.erasureSequence());
        }
        if (failure instanceof WithheldException) {
            return new Problem(Problem.Kind.FORBIDDEN, message);
        }
        if (failure instanceof OutcomeUnknownException) {
            return new Problem(Problem.Kind.TIMEOUT, "the outcome is unknown: " + message);
        }
        if (failure instanceof ReadOnlyException) {
            return new Problem(Problem.Kind.READ_ONLY, message).retryAfter(RETRY_AFTER_SECONDS);
        }
        if (failure instanceof DiskFullException) {
            return new Problem(Problem.Kind.DISK_FULL, message);
        }
        if (failure instanceof UnavailableException || failure instanceof NotServedException) {
            return new Problem(Problem.Kind.NOT_READY, message).retryAfter(RETRY_AFTER_SECONDS);
        }
        if (failure instanceof NoLeaderException) {
            return new Problem(Problem.Kind.NO_LEADER, message).retryAfter(RETRY_AFTER_SECONDS);
        }
        if (failure instanceof CannotSignException || failure instanceof ChangeRefusedException) {
            return new Problem(Problem.Kind.CONFLICT, message);
        }
        if (failure instanceof CorruptionException) {
            LOG.error("Request {} found damage: {}", request, message);
            return new Problem(Problem.Kind.INTERNAL, "the data is damaged: " + message);
        }
        if (failure instanceof HttpResponseException answered) {
            return answered(answered);
        }
        LOG.error("Request {} failed", request, failure);
        return new Problem(Problem.Kind.INTERNAL, "an internal error, described in the server's log");
    }

    /** The failure itself, without the exceptions that futures add. */
    static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null
                ? cause(failure.getCause())
                : failure;
    }

    /** The problem of a condition that does not hold. */
    static Problem failed(ConflictException conflict, Problem.Kind kind) {
        return described(new Problem(kind, String.valueOf(conflict.getMessage())), conflict);
    }

    private static Problem refused(RefusedException refused, String message) {
        Problem problem;
        if (refused instanceof DuplicateKeyException) {
            problem = new Problem(Problem.Kind.DUPLICATE_KEY, message);
        } else {
            problem = switch (refused.reason()) {
                case KEY_TWICE, EXPIRED, INVALID, NOT_VERSIONED -> Problem.invalid(message);
                case KEY_ABSENT, NO_SUCH_TABLE, NO_SUCH_INDEX, NO_SUCH_PRINCIPAL ->
                    new Problem(Problem.Kind.NOT_FOUND, message);
                default -> new Problem(Problem.Kind.CONFLICT, message);
            };
        }
        return described(problem, refused);
    }

    /** Adds the fields that say why a write was refused. */
    private static Problem described(Problem problem, RefusedException refused) {
        problem.with("reason", refused.reason().name());
        if (refused instanceof ConflictException conflict && conflict.sequence() >= 0) {
            problem.with("current_sequence", conflict.sequence());
        }
        if (!refused.operations().isEmpty()) {
            problem.with("operation", refused.operations().get(0)).with("operations", refused.operations());
        }
        return problem;
    }

    private static Problem answered(HttpResponseException answered) {
        String message = String.valueOf(answered.getMessage());
        if (answered instanceof MethodNotAllowedResponse) {
            return new Problem(Problem.Kind.METHOD_NOT_ALLOWED, "this path does not support that method");
        }
        if (answered instanceof NotFoundResponse) {
            return new Problem(Problem.Kind.NOT_FOUND, "there is no such path: see /openapi.json")
                    .with("reason", "NO_SUCH_PATH"); // tells clients that this 404 is not about a key
        }
        return new Problem(Problem.Kind.of(answered.getStatus()), message);
    }

    /** Answers a request with a problem. */
    static void answer(Context ctx, Throwable failure) {
        if (failure instanceof EOFException) {
            // The client is gone, so nobody is left to answer.
            LOG.debug("A client closed the connection", failure);
        }
        Problem problem = of(failure, RequestIds.of(ctx));
        int after = problem.retryAfterSeconds();
        if (after > 0) {
            ctx.header("Retry-After", Integer.toString(after));
        }
        // These headers describe the response that the request would have had.
        ctx.header("Cache-Control", "no-store");
        ctx.res().setHeader("ETag", null);
        answered(ctx);
        byte[] body = body(problem, problem.kind().status(), KeyPath.shown(ctx.path()));
        if (after > 0 && ComeAgain.isFor(ctx.path(), ctx.header("Accept"), ctx.userAgent())) {
            ctx.status(200).contentType(ComeAgain.TYPE).result(ComeAgain.stream(after, body));
            return;
        }
        ctx.status(problem.kind().status()).contentType(TYPE).result(body);
    }

    /** Answers a request that took too long, unless it already has a response. */
    static void answerLate(Context ctx, long millis) {
        if (Boolean.TRUE.equals(ctx.attribute(ANSWERED))) {
            return;
        }
        Problem problem = late(millis);
        BooleanSupplier retrySafe = ctx.attribute(RETRY_SAFE);
        if (retrySafe != null) {
            problem.with("retry_safe", retrySafe.getAsBoolean());
        }
        answer(ctx, problem);
    }

    /** Records that a request has a response, so that it does not get a second one when its time is up. */
    static void answered(Context ctx) {
        ctx.attribute(ANSWERED, true);
    }

    /** The problem of a request that took too long. */
    static Problem late(long millis) {
        return new Problem(Problem.Kind.TIMEOUT, "no answer within " + millis + " ms: the outcome is unknown");
    }

    /** The body that describes a problem. Its status may be more specific than that of the problem's kind. */
    static byte[] body(Problem problem, int status, String instance) {
        return Json.object(json -> {
            json.writeStringField(
                    "type", "urn:blockdb:problem:" + problem.kind().error());
            json.writeStringField("title", problem.kind().error());
            json.writeNumberField("status", status);
            json.writeStringField("detail", problem.text());
            json.writeStringField("instance", Shown.text(instance));
            json.writeBooleanField("success", false);
            json.writeStringField("error", problem.kind().error());
            json.writeStringField("message", problem.text());
            Json.fields(json, problem.more());
        });
    }
}
