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
 * The rule for retries. A call is repeated until it is answered, until repeating it would not be safe or useful, or
 * until its program has no more {@linkplain Transport.RetryPolicy patience}.
 *
 * <p>Once an attempt may have reached a server, a later refusal proves that nothing was written only if the ledger
 * itself decided it. A server that refuses at the door says nothing about an earlier attempt.
 *
 * <p>Threading: attempts run one after another.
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
    private boolean mayHaveArrived;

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

    /** Makes an attempt. */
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

    /** Takes the end of an attempt. */
    @Override
    public void accept(@Nullable ApiResponse response, @Nullable Throwable failure) {
        try {
            if (failure == null) {
                answered(Objects.requireNonNull(response));
            } else if (Task.cause(failure) instanceof CallException unanswered) {
                connection.avoid(server);
                boolean sent = unanswered.kind() == CallException.Kind.UNANSWERED;
                again(unanswered, sent, unanswered.kind() != CallException.Kind.UNUSABLE);
            } else {
                result.completeExceptionally(failure);
            }
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
        }
    }

    private void answered(ApiResponse response) {
        boolean wrongType = request.accept().equals(ApiRequest.JSON) && !response.isJson();
        if (!response.isGood() || wrongType) {
            ApiProblem problem = ApiProblem.of(response);
            Predicate<ApiProblem> accepted = call.accepted();
            if (wrongType || accepted == null || !accepted.test(problem)) {
                refused(new CallException(request, server, problem), problem);
                return;
            }
        }
        T read;
        try {
            read = call.reader().read(response);
        } catch (IOException | MalformedException | IllegalArgumentException e) {
            String message =
                    "the answer of " + ApiConnection.hostAndPort(server) + " is not understood: " + e.getMessage();
            again(new CallException(CallException.Kind.MALFORMED, request, message, e), true, true);
            return;
        }
        if (request.writes()) {
            connection.written(server, response.leader());
        }
        result.complete(read);
    }

    private void refused(CallException refusal, ApiProblem problem) {
        int status = problem.status();
        boolean arrived = !problem.isCertain();
        if (status < 400) {
            again(refusal, true, true);
        } else if (status == 401
                && !tokenRenewed
                && token != null
                && !token.equals(transport.token())
                && isSafe(arrived)) {
            mayHaveArrived |= arrived;
            tokenRenewed = true;
            run();
        } else if (status >= 500 && (problem.isTransient() || (status == 500 && request.writes()))) {
            connection.avoid(server);
            again(refusal, arrived, !arrived || !request.writes() || !Boolean.FALSE.equals(problem.retrySafe()));
        } else {
            mayHaveArrived &= !isTheLedgers(problem);
            again(refusal, arrived, problem.isTransient());
        }
    }

    private boolean isSafe(boolean arrived) {
        return !arrived || request.repeat() != ApiRequest.Idempotency.UNSAFE_WRITE;
    }

    /**
     * Whether the ledger or the request itself caused a refusal, so that no earlier attempt has written either. That a
     * key exists is not enough without an idempotency key: a caller who may not read gets this answer also if the value
     * is that of the earlier attempt.
     */
    private boolean isTheLedgers(ApiProblem problem) {
        int status = problem.status();
        if (!problem.ours() || status >= 500 || status == 401 || status == 403 || problem.isTransient()) {
            return false;
        }
        return request.idempotencyKey() != null || (status != 404 && problem.code() != ErrorCode.DUPLICATE_KEY);
    }

    /**
     * Makes another attempt, or fails.
     *
     * @param arrived whether this attempt may have been carried out
     * @param useful whether another attempt may end differently
     */
    private void again(CallException failure, boolean arrived, boolean useful) {
        mayHaveArrived |= arrived;
        Duration pause = isSafe(arrived) && useful ? retryPolicy.pauseAfter(failure) : null;
        if (pause == null) {
            result.completeExceptionally(failure.inDoubt(request.writes() && mayHaveArrived));
        } else {
            transport.after(pause, this);
        }
    }
}
