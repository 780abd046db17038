package io.blockdb.cli.remote;

import io.blockdb.cli.remote.Connection.UnavailableException;
import io.blockdb.client.wire.EventParser;
import io.blockdb.client.wire.ServerEvent;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a server as they are written. A lost connection is restored, and the entries continue without a gap or
 * a duplicate. Only the first connection must succeed.
 *
 * <p>A separate thread reads, so that the caller can stop waiting. Threading: one thread at a time.
 */
public final class Watching implements Closeable {
    private static final String EVENTS = "text/event-stream";
    /** A server sends a heartbeat regularly. After this time without one, the connection is considered lost. */
    private static final int SILENCE_MILLIS = 60_000;

    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long LOOK_MILLIS = 50;
    private static final int AHEAD = 64;
    private static final int EVENT_LENGTH_MAX = 64 << 20;
    private static final int PIECE_LENGTH = 16 << 10;

    /** The errors with which a server ends a watch that may be started again. */
    private static final Set<String> PASSING = Set.of("RateLimited", "NotReady", "NoLeader", "Timeout");

    /**
     * What is watched.
     *
     * @param table the table, or {@code *} for all except system tables
     * @param key the one key, or null
     * @param prefix what keys begin with, or null
     * @param from sequence of the first entry, or null to begin now
     * @param values whether to include values
     * @param ledger the only ledger, or null for all shards
     */
    public record Asked(
            String table,
            byte @Nullable [] key,
            byte @Nullable [] prefix,
            @Nullable Long from,
            boolean values,
            @Nullable String ledger) {
        @Override
        public boolean equals(@Nullable Object other) {
            return this == other;
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(this);
        }

        @Override
        public String toString() {
            return "Asked[table=" + table + "]";
        }
    }

    /**
     * An entry that was written. Compared by identity.
     *
     * @param sequence its number in the ledger
     * @param height height of its block
     * @param timestamp time of its block, in microseconds since the Unix epoch
     * @param table its table
     * @param key its key, which the caller may change
     * @param kind {@code put} or {@code delete}
     * @param value its value, or null if it has none, was erased or was not requested
     * @param expiresAt when it expires, in microseconds since the Unix epoch; 0 for never
     * @param author who wrote it; empty if that is not recorded
     * @param ledger its ledger if the cluster has shards, otherwise null
     */
    public record Entry(
            long sequence,
            long height,
            long timestamp,
            String table,
            byte[] key,
            String kind,
            byte @Nullable [] value,
            long expiresAt,
            String author,
            @Nullable String ledger) {
        @Override
        public boolean equals(@Nullable Object other) {
            return this == other;
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(this);
        }

        @Override
        public String toString() {
            return "Entry[sequence=" + sequence + "]";
        }
    }

    private final Connection connection;
    private final Asked asked;
    private final Connection.Pause pause;
    private @Nullable Stream stream;
    private @Nullable String lastId;
    private boolean reached;
    private long wait = FIRST_PAUSE_NANOS;

    Watching(Connection connection, Asked asked, Connection.Pause pause) {
        this.connection = connection;
        this.asked = asked;
        this.pause = pause;
    }

    /** One connection, and the thread that reads it. */
    private static final class Stream implements Runnable {
        private final HttpURLConnection http;
        private final ArrayBlockingQueue<Object> came = new ArrayBlockingQueue<>(AHEAD);
        private volatile boolean closed;

        Stream(HttpURLConnection http) {
            this.http = http;
            Thread thread = new Thread(this, "watch");
            thread.setDaemon(true);
            thread.start();
        }

        @Override
        public void run() {
            try {
                Object last;
                try {
                    read(http.getInputStream());
                    last = new IOException("the server ended the answer");
                } catch (IOException e) {
                    last = e;
                }
                http.disconnect();
                came.put(last);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // This does not happen; if it did, nobody would wait for more.
            }
        }

        private void read(InputStream in) throws IOException, InterruptedException {
            List<ServerEvent> events = new ArrayList<>();
            EventParser parser = new EventParser(EVENT_LENGTH_MAX, events::add);
            byte[] piece = new byte[PIECE_LENGTH];
            for (int length; (length = in.read(piece)) >= 0; ) {
                parser.accept(ByteBuffer.wrap(piece, 0, length));
                for (ServerEvent event : events) {
                    if (closed) {
                        return;
                    }
                    came.put(event);
                }
                events.clear();
                if (closed) {
                    return;
                }
            }
        }

        /** Returns the next event or failure, or null if nothing arrives for a moment. */
        @Nullable
        Object poll() throws IOException {
            try {
                return came.poll(LOOK_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", e);
            }
        }

        /**
         * Makes the thread end and disconnect, at the latest at the server's next heartbeat. The caller cannot
         * disconnect, because the JDK holds a lock while it reads.
         */
        void close() {
            closed = true;
            came.clear();
        }
    }

    /**
     * Waits for the next entry.
     *
     * @param lost gets a message each time the connection was lost and is being restored
     * @throws IOException if the server was never reached, or refuses
     */
    public Entry next(Consumer<String> lost) throws IOException {
        for (; ; ) {
            Stream current = stream;
            if (current == null) {
                connect();
                continue;
            }
            Object came = current.poll();
            pause.nanos(0);
            if (came instanceof IOException broken) {
                close();
                lost.accept("the connection to " + connection.place() + " broke (" + broken.getMessage()
                        + "): reconnecting");
                // A proxy may accept and close connections again and again.
                pause.nanos(wait);
                wait = Math.min(2 * wait, LONGEST_PAUSE_NANOS);
            } else if (came instanceof ServerEvent event) {
                Entry entry = take(event, lost);
                if (entry != null) {
                    return entry;
                }
            }
        }
    }

    private void connect() throws IOException {
        Call call = Call.get("/api/v1/watch")
                .with("table", asked.table())
                .with("key", asked.key())
                .with("prefix", asked.prefix())
                .with("ledger", asked.ledger())
                .with("from", lastId == null ? asked.from() : null)
                .with("values", asked.values() ? "true" : null)
                .with("encoding", "base64")
                .behind(lastId)
                .accept(EVENTS);
        try {
            stream = new Stream(connection.stream(call, SILENCE_MILLIS));
            reached = true;
        } catch (UnavailableException e) {
            if (!reached) {
                throw e;
            }
            pause.nanos(Math.max(wait, TimeUnit.SECONDS.toNanos(Math.min(10, e.retryAfterSeconds()))));
            wait = Math.min(2 * wait, LONGEST_PAUSE_NANOS);
        }
    }

    private @Nullable Entry take(ServerEvent event, Consumer<String> lost) throws IOException {
        wait = FIRST_PAUSE_NANOS;
        Entry entry = null;
        if (event.type().equals("entry")) {
            Fields fields = fields(event);
            entry = new Entry(
                    fields.number("sequence_number"),
                    fields.number("height"),
                    fields.number("timestamp"),
                    fields.text("table"),
                    fields.bytes("key"),
                    fields.text("kind"),
                    fields.bytesOrNull("value"),
                    fields.number("expires_at", 0),
                    fields.has("author") ? fields.text("author") : "",
                    fields.has("ledger_id") ? fields.text("ledger_id") : null);
        } else if (event.type().equals("error")) {
            Fields fields = fields(event);
            String message = fields.text("message");
            close();
            if (!PASSING.contains(fields.text("error"))) {
                throw new IOException(message);
            }
            lost.accept(message);
        }
        if (!event.id().isEmpty()) {
            lastId = event.id();
        }
        return entry;
    }

    private Fields fields(ServerEvent event) throws IOException {
        return Fields.parse(connection.place(), event.data().getBytes(StandardCharsets.UTF_8));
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
