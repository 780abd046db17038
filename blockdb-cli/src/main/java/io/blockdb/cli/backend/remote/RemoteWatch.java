package io.blockdb.cli.backend.remote;

import io.blockdb.client.wire.ApiConnection;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.EventParser;
import io.blockdb.client.wire.GrowingPause;
import io.blockdb.client.wire.HttpSocket;
import io.blockdb.client.wire.ServerEvent;
import io.blockdb.postgres.LedgerServer;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A change stream from a server, which delivers entries as they are written. After a lost connection it reconnects, and
 * resumes without a gap or a duplicate. A failure of the very first connection attempt is not retried.
 *
 * <p>Threading: not thread-safe. A background thread reads the socket, so that the caller can stop waiting.
 */
public final class RemoteWatch implements LedgerServer.Watch {
    /**
     * The read timeout, after which the connection is considered lost. A server sends heartbeats more often than this.
     */
    private static final int SILENCE_MILLIS = 60_000;

    private static final long POLL_MILLIS = 50;
    private static final int QUEUE_CAPACITY = 64;
    private static final int EVENT_LENGTH_MAX = 64 << 20;

    private final SocketTransport transport;
    private final ApiConnection connection;
    private final Function<@Nullable String, ApiRequest> request;
    private final SocketTransport.Sleeper pause;
    private final GrowingPause backoff = new GrowingPause();
    private @Nullable Stream stream;
    private @Nullable String lastId;
    private boolean everConnected;

    RemoteWatch(
            SocketTransport transport,
            ApiConnection connection,
            Function<@Nullable String, ApiRequest> request,
            SocketTransport.Sleeper pause) {
        this.connection = connection;
        this.transport = transport;
        this.request = request;
        this.pause = pause;
    }

    /** One connection to the server, and the thread that reads its events into a bounded queue. */
    private static final class Stream implements Runnable {
        private final HttpSocket socket;
        private final ArrayBlockingQueue<Object> events = new ArrayBlockingQueue<>(QUEUE_CAPACITY);
        private final Thread thread = new Thread(this, "watch");

        Stream(HttpSocket socket) {
            this.socket = socket;
            thread.setDaemon(true);
            thread.start();
        }

        @Override
        public void run() {
            EventParser parser = new EventParser(EVENT_LENGTH_MAX, this::deliver);
            try {
                socket.readStream((bytes, offset, length) -> parser.accept(ByteBuffer.wrap(bytes, offset, length)));
                deliver(new IOException("the server closed the stream"));
            } catch (IOException e) {
                deliver(e);
            }
        }

        private void deliver(Object eventOrFailure) {
            try {
                events.put(eventOrFailure);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // Only close() interrupts, so the next read fails.
            }
        }

        /** Returns the next {@link ServerEvent} or {@link IOException}, or null if nothing arrives within 50 ms. */
        @Nullable
        Object poll() throws IOException {
            try {
                return events.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", e);
            }
        }

        void close() {
            socket.close();
            thread.interrupt();
        }
    }

    /**
     * Waits for the next entry.
     *
     * @param onDisconnect receives a message each time the connection is lost and will be restored
     * @throws IOException if the first connection fails, or the server reports a permanent error
     */
    public EntryCalls.WatchedEntry next(Consumer<String> onDisconnect) throws IOException {
        for (; ; ) {
            EntryCalls.WatchedEntry entry = poll(onDisconnect);
            if (entry != null) {
                return entry;
            }
        }
    }

    /**
     * Waits briefly for the next entry. Returns null after connecting, after an event without an entry, or if nothing
     * arrives within 50 ms. Errors are handled as in {@link #next}.
     */
    @Override
    public EntryCalls.@Nullable WatchedEntry poll(Consumer<String> onDisconnect) throws IOException {
        Stream current = stream;
        if (current == null) {
            connect();
            return null;
        }
        Object received = current.poll();
        pause.nanos(0);
        if (received instanceof IOException broken) {
            close();
            onDisconnect.accept("the connection to " + ApiConnection.hostAndPort(connection.server()) + " broke ("
                    + broken.getMessage() + "): reconnecting");
            // Back off before reconnecting, because a proxy may keep accepting and closing connections.
            pause(null);
        }
        return received instanceof ServerEvent event ? take(event, onDisconnect) : null;
    }

    @Override
    public @Nullable String lastEventId() {
        return lastId;
    }

    @Override
    public boolean isConnected() {
        return stream != null;
    }

    private void connect() throws IOException {
        URI server = connection.server();
        try {
            stream = new Stream(transport.stream(server, request.apply(lastId), SILENCE_MILLIS));
            everConnected = true;
        } catch (CallException e) {
            if (!everConnected
                    || (e.problem() == null
                            ? e.kind() == CallException.Kind.UNUSABLE
                            : !e.problem().isTransient())) {
                throw RefusalTranslator.of(e);
            }
            connection.avoid(server);
            pause(e.retryAfter());
        }
    }

    private void pause(@Nullable Duration retryAfter) throws IOException {
        Duration next = backoff.next(retryAfter, ThreadLocalRandom.current().nextDouble());
        pause.nanos(Math.min(
                TimeUnit.NANOSECONDS.convert(next), TimeUnit.SECONDS.toNanos(SocketTransport.RETRY_AFTER_SECONDS_MAX)));
    }

    private EntryCalls.@Nullable WatchedEntry take(ServerEvent event, Consumer<String> onDisconnect)
            throws IOException {
        backoff.reset();
        EntryCalls.WatchedEntry entry = null;
        if (event.type().equals("entry")) {
            entry = EntryCalls.watched(event);
        } else if (event.type().equals("error")) {
            ApiProblem problem = ApiProblem.of(event);
            close();
            if (!problem.isTransient()) {
                throw new IOException(problem.message());
            }
            onDisconnect.accept(problem.message());
            pause(problem.retryAfter());
        }
        if (!event.id().isEmpty()) {
            lastId = event.id();
        }
        return entry;
    }

    @Override
    public void close() {
        Stream current = stream;
        stream = null;
        if (current != null) {
            current.close();
        }
    }
}
