package io.blockdb.server.http.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.TrialServer;
import io.blockdb.server.http.fixtures.WatchStream;
import io.blockdb.server.node.UnavailableException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the live feed over HTTP with a client that only reads lines. */
@Timeout(120)
class WatchTest {
    @TempDir
    private Path directory;

    private RunningServer server;

    @BeforeEach
    void start() throws IOException {
        server = new RunningServer(directory.resolve("db"));
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    private WatchStream stream(String query, @Nullable String resume) throws IOException {
        return new WatchStream(server, "/api/v1/watch" + query, resume);
    }

    private void put(String key, String value) throws IOException {
        Answer answer = server.post("/api/v1/put", "{\"key\":\"" + key + "\",\"value\":\"" + value + "\"}");
        assertEquals(201, answer.status(), answer::toString);
    }

    private static String field(@Nullable String data, String name) {
        return new Answer(200, "", String.valueOf(data)).field(name);
    }

    @Test
    void watchesAKeyAPrefixAndATable() throws IOException {
        try (WatchStream key = stream("?key=a%2Fb&values=true", null);
                WatchStream prefix = stream("?prefix=a%2F", null);
                WatchStream table = stream("", null);
                WatchStream all = stream("?table=*&encoding=base64&values=true", null)) {
            put("x", "0");
            put("a/b", "1");
            put("a/c", "2");
            String event = key.next();
            assertEquals("a/b", field(event, "key"));
            assertEquals("1", field(event, "value"));
            assertEquals("a/b", field(prefix.next(), "key"));
            assertEquals("a/c", field(prefix.next(), "key"));
            event = table.next();
            assertEquals("x", field(event, "key"));
            assertEquals("", field(event, "value"));
            assertEquals("default", field(event, "table"));
            assertEquals("put", field(event, "kind"));
            event = all.next();
            assertEquals("eA==", field(event, "key"));
            assertEquals("MA==", field(event, "value"));
        }
    }

    @Test
    void resumesWithoutGapsOrDuplicates() throws IOException {
        List<String> seen = new ArrayList<>();
        String id = null;
        for (int round = 0; round < 5; round++) {
            try (WatchStream stream = stream(id == null ? "?from=0" : "", id)) {
                put("live" + round, "v");
                seen.add(field(stream.next(), "key"));
                if (round > 0) {
                    seen.add(field(stream.next(), "key"));
                }
                id = stream.lastId;
            }
            put("away" + round, "v");
        }
        assertEquals(List.of("live0", "away0", "live1", "away1", "live2", "away2", "live3", "away3", "live4"), seen);
    }

    @Test
    void refusesInvalidWatches() throws IOException {
        refused(400, "InvalidRequest", server.get("/api/v1/watch?key=a&prefix=b"));
        refused(400, "InvalidRequest", server.get("/api/v1/watch?key="));
        refused(400, "InvalidRequest", server.get("/api/v1/watch?table=*&key=a"));
        refused(400, "InvalidRequest", server.get("/api/v1/watch?from=-1"));
        refused(400, "InvalidRequest", server.get("/api/v1/watch", "Last-Event-ID: 7"));
        refused(409, "Conflict", server.get("/api/v1/watch?from=1000"));
        refused(404, "NotFound", server.get("/api/v1/watch?ledger=00"));
        refused(406, "NotAcceptable", server.get("/api/v1/watch", "Accept: text/html"));
        Answer head = server.send("HEAD", "/api/v1/watch", null);
        assertEquals(200, head.status(), head::toString);
        assertEquals("", head.body());
    }

    private static void refused(int status, String error, Answer answer) {
        assertEquals(status, answer.status(), answer::toString);
        assertEquals(error, answer.field("error"), answer::toString);
    }

    @Test
    void aStreamIsNotARequestInFlight() throws IOException {
        server.close();
        server = new RunningServer(directory.resolve("few"), Map.of("limits.requests_in_flight", "2"));
        List<WatchStream> streams = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            streams.add(stream("", null));
        }
        put("a", "1");
        for (WatchStream stream : streams) {
            assertEquals("a", field(stream.next(), "key"));
            stream.close();
        }
    }

    @Test
    @Tag("gate")
    void endsWithAnEventWhenTheServerStops() throws IOException {
        try (WatchStream stream = stream("", null)) {
            server.close();
            assertEquals("NotReady", field(stream.next(), "error"));
            assertNull(stream.next());
            assertTrue(stream.lastId != null);
        }
    }

    @Test
    void requestOverTheLimitGetsRetryAfter() throws IOException {
        server.close();
        server = new RunningServer(directory.resolve("few"), Map.of("limits.watchers", "1"));
        try (WatchStream only = stream("", null)) {
            Answer refused = server.get("/api/v1/watch");
            refused(429, "RateLimited", refused);
            assertEquals("5", refused.header("Retry-After"));
            put("a", "1");
            assertEquals("a", field(only.next(), "key"));
        }
    }

    @Test
    void feedsLeaveConnectionsForOtherRequests() throws IOException {
        server.close();
        server = new RunningServer(
                directory.resolve("few"), Map.of("server.max_connections", "5", "limits.idle_timeout", "1h"));
        List<Socket> greedy = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
            socket.getOutputStream()
                    .write("GET /api/v1/watch HTTP/1.1\r\nHost: t\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            String status = new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
            assertEquals(i < 4 ? "HTTP/1.1 200" : "HTTP/1.1 429", status);
            greedy.add(socket);
        }
        // The clients that were refused have not closed their connections, but the server has.
        assertEquals(200, server.get("/health/live").status());
        for (Socket socket : greedy) {
            socket.close();
        }
    }

    @Test
    void oneAddressHasItsShareOfFeeds() throws IOException {
        server.close();
        server = new RunningServer(directory.resolve("few"), Map.of("limits.watchers_per_address", "1"));
        for (int i = 0; i < 3; i++) {
            refused(409, "Conflict", server.get("/api/v1/watch?from=99"));
        }
        try (WatchStream only = stream("", null)) {
            Answer refused = server.get("/api/v1/watch");
            refused(429, "RateLimited", refused);
            assertTrue(refused.field("message").contains("limits.watchers_per_address"), refused::toString);
            put("a", "1");
            assertEquals("a", field(only.next(), "key"));
        }
    }

    /** Sends the same headers as a browser (HTML Living Standard, 9.2.2). */
    private Answer eventSource() throws IOException {
        return server.get(
                "/api/v1/watch", "Accept: text/event-stream", "Cache-Control: no-cache", "User-Agent: Mozilla/5.0");
    }

    @Test
    @Tag("gate")
    void browserGetsRetryInstructionsItUnderstands() throws IOException {
        server.close();
        server = new RunningServer(directory.resolve("few"), Map.of("limits.watchers", "0"));
        Answer refused = eventSource();
        assertEquals(200, refused.status(), refused::toString);
        assertTrue(refused.header("Content-Type").startsWith("text/event-stream"), refused::toString);
        assertTrue(refused.body().startsWith("retry: 5000\n\nevent: error\ndata: {"), refused::toString);
        assertEquals("RateLimited", refused.field("error"));
        refused(
                429,
                "RateLimited",
                server.get("/api/v1/watch", "Accept: text/event-stream", "User-Agent: blockdb-client"));
        try (TrialServer starting = new TrialServer(directory.resolve("starting"))) {
            starting.fail(new UnavailableException("the database is being opened"), false);
            server.close();
            server = RunningServer.at(starting.port());
            Answer early = eventSource();
            assertEquals(200, early.status(), early::toString);
            assertTrue(early.body().startsWith("retry: 1000\n"), early::toString);
            assertEquals("NotReady", early.field("error"));
        }
    }
}
