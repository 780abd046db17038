package io.blockdb.client;

import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.ApiResponse;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.Transport;
import io.blockdb.service.Task;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * The asynchronous transport, which sends requests with {@code java.net.http} and blocks no thread. It also holds the
 * client's timeout and retry settings.
 *
 * @param tokens supplies the bearer token before every attempt; if it returns null, no token is sent
 * @param timeout the timeout of one attempt, from sending the request to the end of the response
 * @param retryFor how long after the start of a call a retry may still begin
 * @param answerLengthMax the maximum size of a response body, in bytes
 */
record HttpTransport(
        HttpClient http,
        Supplier<@Nullable String> tokens,
        Duration timeout,
        Duration retryFor,
        int answerLengthMax,
        ClientClock timing)
        implements Transport {
    static final String USER_AGENT = "blockdb-client";

    @Override
    public CompletableFuture<ApiResponse> exchange(URI server, ApiRequest request, @Nullable String token) {
        CompletableFuture<HttpResponse<byte[]>> sent =
                send(server, request, token, head -> new BoundedBody(answerLengthMax));
        // Apply the timeout to a second future, which then cancels the first. The JDK aborts the exchange only if its
        // own future is cancelled, not if that future times out.
        CompletableFuture<ApiResponse> read = new CompletableFuture<>();
        CompletableFuture<?> unused = sent.whenComplete((response, failure) -> {
            if (failure == null) {
                read.complete(answer(response, response.body()));
            } else {
                read.completeExceptionally(failure);
            }
        });
        CompletableFuture<?> unusedToo = read.whenComplete((value, failure) -> sent.cancel(true));
        return limited(read, server, request);
    }

    /**
     * Applies the request's timeout to an exchange, and converts its I/O failures and timeouts to
     * {@link CallException}s. Cancelling the returned future cancels the exchange.
     */
    CompletableFuture<ApiResponse> limited(CompletableFuture<ApiResponse> read, URI server, ApiRequest request) {
        Duration attemptTimeout = Objects.requireNonNullElse(request.timeout(), timeout);
        CompletableFuture<ApiResponse> answer = new CompletableFuture<>();
        CompletableFuture<?> unused = read.orTimeout(attemptTimeout.toNanos(), TimeUnit.NANOSECONDS)
                .whenComplete((value, failure) -> {
                    if (failure == null) {
                        answer.complete(value);
                    } else {
                        answer.completeExceptionally(
                                classifyFailure(Task.cause(failure), server, request, attemptTimeout));
                    }
                });
        CompletableFuture<?> unusedToo = answer.whenComplete((value, failure) -> {
            if (!read.isDone()) {
                read.cancel(true);
            }
        });
        return answer;
    }

    <B> CompletableFuture<HttpResponse<B>> send(
            URI server, ApiRequest request, @Nullable String token, HttpResponse.BodyHandler<B> handler) {
        byte[] body = request.body();
        HttpRequest.Builder builder = HttpRequest.newBuilder(URI.create(server + request.path()))
                .header("User-Agent", USER_AGENT)
                .method(
                        request.method(),
                        body == null
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofByteArray(body));
        request.headers(token).forEach(builder::header);
        return http.sendAsync(builder.build(), handler);
    }

    static ApiResponse answer(HttpResponse<?> response, byte[] body) {
        return ApiResponse.of(
                response.statusCode(),
                name -> response.headers().firstValue(name).orElse(null),
                body);
    }

    private static Throwable classifyFailure(Throwable cause, URI server, ApiRequest request, Duration attemptTimeout) {
        if (!(cause instanceof IOException) && !(cause instanceof TimeoutException)) {
            return cause;
        }
        // The JDK has no exception type for a server that responds in plaintext, so match the message.
        boolean plaintext = cause instanceof SSLException
                && String.valueOf(cause.getMessage()).contains("nrecognized SSL message");
        // The JDK has no exception type for a connection closed during the TLS handshake, so match the message.
        boolean closedInHandshake = cause instanceof SSLHandshakeException
                && String.valueOf(cause.getMessage()).startsWith("Remote host");
        CallException.Kind kind = closedInHandshake
                ? CallException.Kind.NOT_SENT
                : plaintext || cause instanceof SSLHandshakeException
                        ? CallException.Kind.UNUSABLE
                        : cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException
                                ? CallException.Kind.NOT_SENT
                                : CallException.Kind.UNANSWERED;
        String what = cause instanceof TimeoutException
                ? "no answer within " + attemptTimeout.toMillis() + " ms"
                : plaintext
                        ? "the server does not use TLS at this address: use http:// instead of https://"
                        : cause.getClass().getSimpleName()
                                + (cause.getMessage() == null ? "" : ": " + cause.getMessage());
        return new CallException(kind, request, request + " at " + server + ": " + what, cause);
    }

    @Override
    public @Nullable String token() {
        return tokens.get();
    }

    @Override
    public ClientBackoff retryPolicy() {
        return new ClientBackoff(timing, retryFor);
    }

    @Override
    public void after(Duration pause, Runnable attempt) {
        timing.after(pause, attempt);
    }

    @Override
    public String newIdempotencyKey() {
        return timing.newIdempotencyKey();
    }
}
