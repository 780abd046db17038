package io.blockdb.client.wire;

import io.blockdb.proof.MalformedException;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.Task;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs one API call with retries. It retries until the call gets a usable response, a retry would be unsafe or
 * pointless, or the {@link Transport.RetryPolicy} gives up.
 *
 * <p>It also tracks whether a failed write may have committed. Once an attempt may have been executed, a later
 * rejection rules that out only if the ledger or the request's content caused it. A rejection before that stage, as by
 * authentication or rate limiting, says nothing about the earlier attempt.
 *
 * <p>Threading: attempts run one at a time, though possibly on different threads.
 */
final class RetryingCall<T> implements Runnable, BiConsumer<ApiResponse, Throwable> {
    private final CancellableOperation operation;
    private final ApiConnection connection;
    private final Transport transport;
    private final ApiCall<T> call;
    private final ApiRequest request;
    private final Transport.RetryPolicy retryPolicy;
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private URI server;
    private @Nullable String token;
    private boolean tokenRenewed;
    private boolean anyAttemptMaybeExecuted;

    RetryingCall(CancellableOperation operation, ApiConnection connection, ApiCall<T> call) {
        this.operation = operation;
        this.connection = connection;
        this.transport = connection.transport();
        this.call = call;
        this.request = call.request();
        this.retryPolicy = transport.retryPolicy();
        this.server = connection.server();
    }

    CompletableFuture<T> start() {
        run();
        return result;
    }

    /** Starts the next attempt, with the current server and token. */
    @Override
    public void run() {
        try {
            server = connection.server();
            token = transport.token();
            CompletableFuture<?> unused =
                    operation.exchange(server, request, token).whenComplete(this);
        } catch (RuntimeException e) {
            result.completeExceptionally(e);
        }
    }

    /** Handles the response or failure of an attempt, by completing the call or scheduling a retry. */
    @Override
    public void accept(@Nullable ApiResponse response, @Nullable Throwable failure) {
        try {
            if (failure == null) {
                onResponse(Objects.requireNonNull(response));
            } else if (Task.cause(failure) instanceof CallException unanswered) {
                connection.avoid(server);
                boolean sent = unanswered.kind() == CallException.Kind.UNANSWERED;
                retryOrFail(unanswered, sent, unanswered.kind() != CallException.Kind.UNUSABLE);
            } else {
                result.completeExceptionally(failure);
            }
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
        }
    }

    private void onResponse(ApiResponse response) {
        boolean wrongType = request.accept().equals(ApiRequest.JSON) && !response.isJson();
        if (!response.isGood() || wrongType) {
            ApiProblem problem = ApiProblem.of(response);
            Predicate<ApiProblem> accepted = call.accepted();
            if (wrongType || accepted == null || !accepted.test(problem)) {
                onErrorResponse(new CallException(request, server, problem), problem);
                return;
            }
        }
        T read;
        try {
            read = call.reader().read(response);
        } catch (IOException | MalformedException | IllegalArgumentException e) {
            String message =
                    "the answer of " + ApiConnection.hostAndPort(server) + " is not understood: " + e.getMessage();
            retryOrFail(new CallException(CallException.Kind.MALFORMED, request, message, e), true, true);
            return;
        }
        if (request.writes()) {
            connection.written(server, response.leader());
        }
        result.complete(read);
    }

    private void onErrorResponse(CallException rejection, ApiProblem problem) {
        int status = problem.status();
        boolean maybeExecuted = !problem.isCertain();
        if (status < 400) {
            retryOrFail(rejection, true, true);
        } else if (status == 401
                && !tokenRenewed
                && token != null
                && !token.equals(transport.token())
                && isSafeToRetry(maybeExecuted)) {
            anyAttemptMaybeExecuted |= maybeExecuted;
            tokenRenewed = true;
            run();
        } else if (status >= 500 && (problem.isTransient() || (status == 500 && request.writes()))) {
            connection.avoid(server);
            retryOrFail(
                    rejection,
                    maybeExecuted,
                    !maybeExecuted || !request.writes() || !Boolean.FALSE.equals(problem.retrySafe()));
        } else {
            anyAttemptMaybeExecuted &= !rulesOutEarlierCommit(problem);
            retryOrFail(rejection, maybeExecuted, problem.isTransient());
        }
    }

    private boolean isSafeToRetry(boolean maybeExecuted) {
        return !maybeExecuted || request.repeat() != ApiRequest.Idempotency.UNSAFE_WRITE;
    }

    /**
     * Returns whether a rejection implies that no earlier attempt has committed either, because the ledger or the
     * request's content caused the rejection.
     *
     * <p>Without an idempotency key, "duplicate key" and "not found" do not imply that, because an earlier attempt's
     * put or delete may have caused them. A caller without read permission gets "duplicate key" even for an identical
     * value.
     */
    private boolean rulesOutEarlierCommit(ApiProblem problem) {
        int status = problem.status();
        if (!problem.ours() || status >= 500 || status == 401 || status == 403 || problem.isTransient()) {
            return false;
        }
        return request.idempotencyKey() != null || (status != 404 && problem.code() != ErrorCode.DUPLICATE_KEY);
    }

    /**
     * Schedules a retry if that is safe, may help and is allowed by the retry policy. Otherwise fails the call.
     *
     * @param maybeExecuted whether the failed attempt may have been executed
     * @param retryMayHelp whether a retry could have a different outcome
     */
    private void retryOrFail(CallException failure, boolean maybeExecuted, boolean retryMayHelp) {
        anyAttemptMaybeExecuted |= maybeExecuted;
        Duration pause = isSafeToRetry(maybeExecuted) && retryMayHelp ? retryPolicy.pauseAfter(failure) : null;
        if (pause == null) {
            result.completeExceptionally(failure.inDoubt(request.writes() && anyAttemptMaybeExecuted));
        } else {
            transport.after(pause, this);
        }
    }
}
