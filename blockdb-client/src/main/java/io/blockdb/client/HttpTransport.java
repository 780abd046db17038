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
 * Carries requests with {@code java.net.http}. No thread waits for an answer.
 *
 * @param tokens called before every attempt; if it returns null, no token is sent
 * @param timeout for one attempt, from sending to the end of the answer
 * @param retryFor how long after the start of a call another attempt may start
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
        // The timeout is set on another future, because only cancelling the original ends the exchange.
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

    /** Gives an exchange its timeout, and explains its failure. Cancelling the result cancels the exchange. */
    CompletableFuture<ApiResponse> limited(CompletableFuture<ApiResponse> read, URI server, ApiRequest request) {
        Duration longest = Objects.requireNonNullElse(request.timeout(), timeout);
        CompletableFuture<ApiResponse> answer = new CompletableFuture<>();
        CompletableFuture<?> unused = read.orTimeout(longest.toNanos(), TimeUnit.NANOSECONDS)
                .whenComplete((value, failure) -> {
                    if (failure == null) {
                        answer.complete(value);
                    } else {
                        answer.completeExceptionally(explained(Task.cause(failure), server, request, longest));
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

    private static Throwable explained(Throwable cause, URI server, ApiRequest request, Duration longest) {
        if (!(cause instanceof IOException) && !(cause instanceof TimeoutException)) {
            return cause;
        }
        // The JDK has no separate exception for an answer that is not TLS.
        boolean plain = cause instanceof SSLException
                && String.valueOf(cause.getMessage()).contains("nrecognized SSL message");
        // Nor has it one for a connection that ends during the handshake.
        boolean cut = cause instanceof SSLHandshakeException
                && String.valueOf(cause.getMessage()).startsWith("Remote host");
        CallException.Kind kind = cut
                ? CallException.Kind.NOT_SENT
                : plain || cause instanceof SSLHandshakeException
                        ? CallException.Kind.UNUSABLE
                        : cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException
                                ? CallException.Kind.NOT_SENT
                                : CallException.Kind.UNANSWERED;
        String what = cause instanceof TimeoutException
                ? "no answer within " + longest.toMillis() + " ms"
                : plain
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
