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
 * Delivers the entries of the ledger as they are written, from any sequence number on, in order and each once. A lost
 * connection is replaced, with another server if there are several, and resumes after the last delivered entry, without
 * gaps or duplicates. While the program does not ask for the next entry, little is read, and the server may close the
 * connection. The next call then reconnects in the same way. With shards, each ledger keeps its own order.
 *
 * <pre>{@code
 * try (Watch watch = client.watch(WatchRequest.of("orders").from(0))) {
 *     while (true) {
 *         Change change = watch.next();
 *         ...
 *         remember(change.eventId());     // WatchRequest.of("orders").after(...) goes on from here, in another process too
 *     }
 * }
 * }</pre>
 *
 * <p>Threading: one thread at a time; {@link #close} from any.
 */
public final class Watch implements AutoCloseable {
    private static final Duration FOR_EVER = Duration.ofDays(365_000);

    private final ClientCallExecutor runner;
    private final HttpTransport transport;
    private final WatchRequest request;
    private final ClientBackoff backoff;
    private final Consumer<Watch> whenClosed;
    /** The last delivered sequence number, by {@link Change#ledgerId}. */
    private final Map<@Nullable String, Long> lastSequences = new HashMap<>();

    private @Nullable String lastEventId;
    private long lastHeard;

    /** Whether attempts have failed since the server was last heard. The patience counts from the first of them. */
    private boolean failing;

    private volatile @Nullable ServerEventQueue stream;
    private volatile @Nullable CompletableFuture<Boolean> pausing;
    private volatile boolean closed;

    /** The first part of an answer: the stream of events, or the body of a refusal. */
    private record Opened(@Nullable ServerEventQueue stream, byte[] refusal) {}

    /**
     * A watch that is not connected yet.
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
        this.lastHeard = transport.timing().nanoTime();
    }

    /**
     * Waits for the next entry.
     *
     * @throws RefusedException if the server refuses the watch permanently, for example because the ledger no longer
     *     contains the entries delivered before
     * @throws UnreachableException if the connection is lost and cannot be restored in time; the next call tries again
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
     * Waits some time for the next entry, and returns null if there is none. Connecting may take additional time.
     *
     * @throws BlockDbClientException as for {@link #next}
     */
    public @Nullable Change poll(Duration wait) throws InterruptedException {
        long begin = transport.timing().nanoTime();
        while (true) {
            ServerEventQueue open = connected();
            Duration left = wait.minusNanos(transport.timing().nanoTime() - begin);
            try {
                ServerEvent event = open.poll(shorter(left, request.silenceMax()));
                Change change = event == null ? null : received(event);
                if (change != null) {
                    return change;
                }
                if (event == null) {
                    checkHeard(open);
                }
            } catch (IOException e) {
                disconnect();
                checkOpen();
                pause(null, new UnreachableException("the watch was cut: " + e.getMessage(), e));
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
     * The position after the last delivered entry, for {@link WatchRequest#after}; null if nothing was received yet.
     */
    public @Nullable String lastEventId() {
        return lastEventId;
    }

    private @Nullable Change received(ServerEvent event) throws IOException, InterruptedException {
        failing = false;
        lastHeard = transport.timing().nanoTime();
        switch (event.type()) {
            case ServerEvent.PLACE -> lastEventId = event.id();
            case "error" -> {
                disconnect();
                refused(ApiProblem.of(event));
            }
            case "entry" -> {
                Change change = Change.of(event);
                if (!event.id().isEmpty()) {
                    lastEventId = event.id();
                }
                // A server that resumes too early repeats some entries.
                if (change.sequence() > lastSequences.getOrDefault(change.ledgerId(), -1L)) {
                    lastSequences.put(change.ledgerId(), change.sequence());
                    return change;
                }
            }
            default -> {
                // An event type of a later version.
            }
        }
        return null;
    }

    private void checkHeard(ServerEventQueue open) throws IOException {
        long now = transport.timing().nanoTime();
        if (open.hadActivity()) {
            failing = false;
            lastHeard = now;
        } else if (now - lastHeard >= request.silenceMax().toNanos()) {
            throw new IOException(
                    "nothing was received for " + request.silenceMax().toMillis() + " ms");
        }
    }

    /** Returns the stream; connects first if there is none. */
    ServerEventQueue connected() throws InterruptedException {
        ServerEventQueue open = stream;
        while (open == null) {
            checkOpen();
            URI base = runner.connection().server();
            try {
                open = connect(base);
            } catch (IOException e) {
                runner.connection().avoid(base);
                pause(null, new UnreachableException("watching at " + base + ": " + e, e));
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
        HttpResponse<Opened> response = answered(opening);
        ServerEventQueue opened = response.body().stream();
        if (opened == null) {
            runner.connection().avoid(base);
            refused(ApiProblem.of(HttpTransport.answer(response, response.body().refusal())));
            return null;
        }
        String type = response.headers().firstValue("Content-Type").orElse("none");
        if (!type.startsWith("text/event-stream")) {
            opened.close();
            throw new MalformedAnswerException("watching at " + base + ": the answer has the type " + type);
        }
        stream = opened;
        lastHeard = transport.timing().nanoTime();
        if (closed) {
            disconnect();
        }
        checkOpen();
        return opened;
    }

    private HttpResponse<Opened> answered(CompletableFuture<HttpResponse<Opened>> opening)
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

    /** Waits if another attempt is worthwhile, otherwise throws. */
    private void refused(ApiProblem problem) throws InterruptedException {
        RefusedException refusal = new RefusedException(problem);
        if (!problem.isTransient()) {
            throw refusal;
        }
        pause(problem.retryAfter(), refusal);
    }

    private void pause(@Nullable Duration atLeast, BlockDbClientException reason) throws InterruptedException {
        if (!failing) {
            backoff.reset();
        }
        Duration pause = backoff.next(atLeast);
        failing = pause != null;
        if (pause == null) {
            throw reason;
        }
        CompletableFuture<Boolean> passed = new CompletableFuture<>();
        pausing = passed;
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
        CompletableFuture<Boolean> waiting = pausing;
        if (waiting != null) {
            waiting.complete(false);
        }
        whenClosed.accept(this);
    }
}
