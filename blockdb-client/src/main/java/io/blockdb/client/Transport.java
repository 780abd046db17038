package io.blockdb.client;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls to one of the servers. It stays with one server until that one fails.
 *
 * <p>Threading: any thread.
 */
final class Transport {
    private final HttpClient http;
    private final List<URI> bases;
    private final Supplier<@Nullable String> tokens;
    private final Duration patience;
    private final int answerLengthMax;
    private final Timing timing;
    private final AtomicInteger preferred = new AtomicInteger();
    /** Calls in progress, each with a unique object as its key. */
    private final Map<Object, CompletableFuture<?>> underWay = new ConcurrentHashMap<>();

    private volatile boolean closed;

    /** @param tokens called before every attempt; if it returns null, no token is sent */
    Transport(
            HttpClient http,
            List<URI> bases,
            Supplier<@Nullable String> tokens,
            Duration patience,
            int answerLengthMax,
            Timing timing) {
        this.http = http;
        this.bases = List.copyOf(bases);
        this.tokens = tokens;
        this.patience = patience;
        this.answerLengthMax = answerLengthMax;
        this.timing = timing;
    }

    /** Sends a call, and repeats it if that is necessary and safe. The parser converts a successful answer. */
    <T> CompletableFuture<T> send(Call call, Function<Answer, T> parser) {
        checkOpen();
        CompletableFuture<T> result = new Attempts<>(this, call, parser).start();
        Object ticket = new Object();
        underWay.put(ticket, result);
        CompletableFuture<T> unused = result.whenComplete((value, failure) -> underWay.remove(ticket));
        if (closed) {
            result.cancel(true);
        }
        return result;
    }

    /**
     * Like {@link #send}, but waits for the result. An interrupt ends the call, and the thread's interrupt flag stays
     * set.
     */
    <T> T call(Call call, Function<Answer, T> parser) {
        Pending<T> pending = new Pending<>();
        return pending.endingAs(pending.now(call, send(call, parser))).await();
    }

    Timing timing() {
        return timing;
    }

    Duration patience() {
        return patience;
    }

    /** The server to use. */
    URI base() {
        return bases.get(Math.floorMod(preferred.get(), bases.size()));
    }

    /**
     * Switches to the next server, if there is one. Does nothing if another thread has already switched away from the
     * given one.
     */
    void avoid(URI base) {
        int now = preferred.get();
        if (bases.get(Math.floorMod(now, bases.size())).equals(base)) {
            preferred.compareAndSet(now, now + 1);
        }
    }

    @Nullable
    String token() {
        return tokens.get();
    }

    CompletableFuture<HttpResponse<byte[]>> exchange(URI base, Call call, @Nullable String token) {
        HttpRequest.Builder request = request(base, call.path(), call.accept(), token);
        if (call.idempotencyKey() != null) {
            request.header("Idempotency-Key", call.idempotencyKey());
        }
        byte[] body = call.body();
        if (body == null) {
            request.method(call.method(), HttpRequest.BodyPublishers.noBody());
        } else {
            request.header("Content-Type", Call.JSON);
            request.method(call.method(), HttpRequest.BodyPublishers.ofByteArray(body));
        }
        return http.sendAsync(request.build(), answer -> new BoundedBody(answerLengthMax));
    }

    /** Opens a stream of events. The handler receives the answer. */
    <B> CompletableFuture<HttpResponse<B>> stream(
            URI base, String path, @Nullable String lastEventId, BodyHandler<B> handler) {
        checkOpen();
        HttpRequest.Builder request = request(base, path, "text/event-stream", token());
        if (lastEventId != null) {
            request.header("Last-Event-ID", lastEventId);
        }
        return http.sendAsync(request.build(), handler);
    }

    private static HttpRequest.Builder request(URI base, String path, String accept, @Nullable String token) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(base + path))
                .header("Accept", accept)
                .header("User-Agent", "blockdb-client");
        return token == null ? request : request.header("Authorization", "Bearer " + token);
    }

    boolean isClosed() {
        return closed;
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
    }

    /** Cancels calls in progress, closes the connections and refuses new calls. */
    void close() {
        closed = true;
        underWay.values().forEach(call -> call.cancel(true));
        Disconnection.of(http);
    }

    /** Sends a call. An answer "not found" becomes an empty result. */
    <T> Pending<Optional<T>> found(Call call, Function<Answer, T> parser) {
        return found(call, parser, Set.of("NotFound"));
    }

    /** Sends a call. A refusal with one of these errors becomes an empty result. */
    <T> Pending<Optional<T>> found(Call call, Function<Answer, T> parser, Set<String> absent) {
        Pending<Optional<T>> pending = new Pending<>();
        CompletableFuture<Optional<T>> sent =
                pending.now(call, send(call, answer -> Optional.of(parser.apply(answer))));
        return pending.endingAs(sent.exceptionallyCompose(failure -> {
            Throwable cause = Pending.unwrapped(failure);
            return cause instanceof RefusedException refused && absent.contains(refused.error())
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : CompletableFuture.failedFuture(cause);
        }));
    }
}
