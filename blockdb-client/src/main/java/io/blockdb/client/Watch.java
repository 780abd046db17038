package io.blockdb.client;

import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.ServerEvent;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscribers;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A change stream, which delivers a table's entries as they are written, in order and each once. It can start at any
 * past sequence number. With shards, entries are ordered only within each ledger.
 *
 * <p>After a lost connection, the watch reconnects, to another server if there are several, and resumes after the last
 * delivered entry without gaps or duplicates. While you do not call {@link #next} or {@link #poll}, it buffers only a
 * limited amount, and the server may close the connection. Your next call then reconnects in the same way.
 *
 * <pre>{@code
 * try (Watch watch = client.watch(WatchRequest.of("orders").from(0))) {
 *     while (true) {
 *         Change change = watch.next();
 *         ...
 *         save(change.eventId()); // WatchRequest.of("orders").after(...) resumes here, even in another process
 *     }
 * }
 * }</pre>
 *
 * <p>Not thread-safe, except that any thread may call {@link #close}.
 */
public final class Watch implements AutoCloseable {
    private static final Duration FOR_EVER = Duration.ofDays(365_000);

    private final ClientCallExecutor runner;
    private final HttpTransport transport;
    private final WatchRequest request;
    private final ClientBackoff backoff;
    private final Consumer<Watch> whenClosed;
    /** The last delivered sequence number of each ledger, by {@link Change#ledgerId}. Used to drop duplicates. */
    private final Map<@Nullable String, Long> lastSequences = new HashMap<>();

    private @Nullable String lastEventId;
    private long lastActivityNanos;

    /**
     * Whether a connection attempt has failed since data last arrived. The retry time limit runs from the first such
     * failure.
     */
    private boolean failing;

    private volatile @Nullable ServerEventQueue stream;
    private volatile @Nullable CompletableFuture<Boolean> currentBackoff;
    private volatile boolean closed;

    /** The start of a response: either the event stream, or null and the body of an error response. */
    private record Opened(@Nullable ServerEventQueue stream, byte[] refusal) {}

    /**
     * Creates a watch that is not connected yet.
     *
     * @param whenClosed called when the watch is closed
     */
    Watch(ClientCallExecutor runner, WatchRequest request, Consumer<Watch> whenClosed) {
        runner.checkOpen();
        this.runner = runner;
        this.transport = runner.transport();
        this.request = request;
        this.whenClosed = whenClosed;
        this.lastEventId = request.lastEventId();
        this.backoff = transport.retryPolicy();
        this.lastActivityNanos = transport.timing().nanoTime();
    }

    /**
     * Waits for the next entry, and returns it.
     *
     * @throws RefusedException if the server rejects the watch permanently, for example because a restore has removed
     *     entries that were already delivered
     * @throws UnreachableException if the connection is lost and cannot be re-established in time; the next call tries
     *     again
     * @throws IllegalStateException if the watch is closed, before or during the call
     */
    public Change next() throws InterruptedException {
        while (true) {
            Change change = poll(FOR_EVER);
            if (change != null) {
                return change;
            }
        }
    }

    /**
     * Waits up to {@code wait} for the next entry, and returns null if none arrives. Reconnecting may take additional
     * time.
     *
     * @throws BlockDbClientException in the same cases as {@link #next}
     */
    public @Nullable Change poll(Duration wait) throws InterruptedException {
        long begin = transport.timing().nanoTime();
        while (true) {
            ServerEventQueue open = connected();
            Duration remaining = wait.minusNanos(transport.timing().nanoTime() - begin);
            try {
                ServerEvent event = open.poll(shorter(remaining, request.silenceMax()));
                Change change = event == null ? null : received(event);
                if (change != null) {
                    return change;
                }
                if (event == null) {
                    checkIdleTimeout(open);
                }
            } catch (IOException e) {
                disconnect();
                checkOpen();
                backOffOrThrow(null, new UnreachableException("the watch was cut: " + e.getMessage(), e));
            }
            if (wait.minusNanos(transport.timing().nanoTime() - begin).compareTo(Duration.ZERO) <= 0) {
                return null;
            }
        }
    }

    private static Duration shorter(Duration left, Duration right) {
        Duration shorter = left.compareTo(right) < 0 ? left : right;
        return shorter.isNegative() ? Duration.ZERO : shorter;
    }

    /**
     * Returns the stream position after the last delivered entry, to pass to {@link WatchRequest#after}. Until a
     * position is received, this is the request's own event id, or null.
     */
    public @Nullable String lastEventId() {
        return lastEventId;
    }

    private @Nullable Change received(ServerEvent event) throws IOException, InterruptedException {
        failing = false;
        lastActivityNanos = transport.timing().nanoTime();
        switch (event.type()) {
            case ServerEvent.PLACE -> lastEventId = event.id();
            case "error" -> {
                disconnect();
                handleRejection(ApiProblem.of(event));
            }
            case "entry" -> {
                Change change = Change.of(event);
                if (!event.id().isEmpty()) {
                    lastEventId = event.id();
                }
                // Drop duplicates, which a server sends if it resumes from too early a position.
                if (change.sequence() > lastSequences.getOrDefault(change.ledgerId(), -1L)) {
                    lastSequences.put(change.ledgerId(), change.sequence());
                    return change;
                }
            }
            default -> {
                // Ignore event types that a later release has added.
            }
        }
        return null;
    }

    private void checkIdleTimeout(ServerEventQueue open) throws IOException {
        long now = transport.timing().nanoTime();
        if (open.hadActivity()) {
            failing = false;
            lastActivityNanos = now;
        } else if (now - lastActivityNanos >= request.silenceMax().toNanos()) {
            throw new IOException(
                    "nothing was received for " + request.silenceMax().toMillis() + " ms");
        }
    }

    /** Returns the open event stream. If there is none, connects first, with retries. */
    ServerEventQueue connected() throws InterruptedException {
        ServerEventQueue open = stream;
        while (open == null) {
            checkOpen();
            URI base = runner.connection().server();
            try {
                open = connect(base);
            } catch (IOException e) {
                runner.connection().avoid(base);
                backOffOrThrow(null, new UnreachableException("watching at " + base + ": " + e, e));
            }
        }
        return open;
    }

    private @Nullable ServerEventQueue connect(URI base) throws IOException, InterruptedException {
        int eventLengthMax = transport.answerLengthMax();
        CompletableFuture<HttpResponse<Opened>> opening = transport.send(
                base,
                request.resuming(lastEventId),
                transport.token(),
                answer -> answer.statusCode() == 200
                        ? BodySubscribers.mapping(
                                new ServerEventQueue(eventLengthMax), events -> new Opened(events, new byte[0]))
                        : BodySubscribers.mapping(new BoundedBody(eventLengthMax), body -> new Opened(null, body)));
        HttpResponse<Opened> response = awaitResponse(opening);
        ServerEventQueue opened = response.body().stream();
        if (opened == null) {
            runner.connection().avoid(base);
            handleRejection(
                    ApiProblem.of(HttpTransport.answer(response, response.body().refusal())));
            return null;
        }
        String type = response.headers().firstValue("Content-Type").orElse("none");
        if (!type.startsWith("text/event-stream")) {
            opened.close();
            throw new MalformedAnswerException("watching at " + base + ": the answer has the type " + type);
        }
        stream = opened;
        lastActivityNanos = transport.timing().nanoTime();
        if (closed) {
            disconnect();
        }
        checkOpen();
        return opened;
    }

    private HttpResponse<Opened> awaitResponse(CompletableFuture<HttpResponse<Opened>> opening)
            throws IOException, InterruptedException {
        try {
            return opening.get(transport.timeout().toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            opening.cancel(true);
            throw e;
        } catch (TimeoutException e) {
            opening.cancel(true);
            throw new IOException("no answer within " + transport.timeout().toMillis() + " ms", e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        }
    }

    /**
     * Handles an error from the server: backs off if it is temporary and a retry is allowed, and otherwise throws it.
     */
    private void handleRejection(ApiProblem problem) throws InterruptedException {
        RefusedException refusal = new RefusedException(problem);
        if (!problem.isTransient()) {
            throw refusal;
        }
        backOffOrThrow(problem.retryAfter(), refusal);
    }

    private void backOffOrThrow(@Nullable Duration atLeast, BlockDbClientException reason) throws InterruptedException {
        if (!failing) {
            backoff.reset();
        }
        Duration pause = backoff.next(atLeast);
        failing = pause != null;
        if (pause == null) {
            throw reason;
        }
        CompletableFuture<Boolean> passed = new CompletableFuture<>();
        currentBackoff = passed;
        checkOpen();
        transport.timing().after(pause, () -> passed.complete(true));
        try {
            passed.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("a pause failed", e);
        }
    }

    private void checkOpen() {
        if (closed || runner.isClosed()) {
            throw new IllegalStateException("the watch is closed");
        }
    }

    private void disconnect() {
        ServerEventQueue open = stream;
        stream = null;
        if (open != null) {
            open.close();
        }
    }

    /** Ends the watch. A thread that waits in it gets an {@link IllegalStateException}. */
    @Override
    public void close() {
        closed = true;
        ServerEventQueue open = stream;
        if (open != null) {
            open.end();
        }
        CompletableFuture<Boolean> waiting = currentBackoff;
        if (waiting != null) {
            waiting.complete(false);
        }
        whenClosed.accept(this);
    }
}
