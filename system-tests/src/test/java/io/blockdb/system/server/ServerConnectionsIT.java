package io.blockdb.system.server;

import static io.blockdb.system.fixtures.RawHttp.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.Revision;
import io.blockdb.client.Table;
import io.blockdb.system.fixtures.RawHttp;
import io.blockdb.system.fixtures.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Connections that send nothing, too little or too slowly, or do not read. The server must still serve others. */
@Tag("full")
final class ServerConnectionsIT {
    private static final int MIB = 1 << 20;

    /**
     * How long a request may wait behind hundreds of others. It only detects a hang, so it must suffice on a busy
     * machine. It is shorter than the server's {@code idle_timeout}: a server that recovers only by closing the stalled
     * connections must fail.
     */
    private static final Duration BACKLOG_TIMEOUT = Duration.ofMinutes(5);

    @TempDir
    private Path temp;

    private final List<Socket> sockets = new ArrayList<>();
    private ServerProcess server;

    @BeforeEach
    void start() throws IOException {
        Path settings = Files.writeString(
                temp.resolve("settings.toml"),
                "[limits]\nheader_timeout = \"3s\"\nbody_timeout = \"3s\"\nidle_timeout = \"20m\"\n");
        server = ServerProcess.start(temp, "--config", settings.toString());
    }

    @AfterEach
    void stop() throws Exception {
        for (Socket socket : sockets) {
            socket.close();
        }
        try (ServerProcess last = server) {
            last.checkHealthy();
            last.stop();
        }
    }

    private Socket open() throws IOException {
        Socket socket = RawHttp.connect(server.port());
        sockets.add(socket);
        return socket;
    }

    private void serves(String mark) {
        try (BlockDbClient client =
                server.client().timeout(BACKLOG_TIMEOUT).retryFor(Duration.ZERO).build()) {
            for (int i = 0; i < 20; i++) {
                client.put(Key.of(mark + i), "v" + i);
                assertEquals("v" + i, client.get(Key.of(mark + i)).orElseThrow().text());
            }
        }
    }

    @Test
    void idleConnections() throws IOException {
        for (int i = 0; i < 2_000; i++) {
            open();
        }
        serves("a");
        // The idle connections still work: each is served when it sends a request.
        for (int i = 0; i < sockets.size(); i += 100) {
            sockets.get(i).getOutputStream().write(bytes("GET /health HTTP/1.1\r\nHost: x\r\n\r\n"));
            byte[] begin = sockets.get(i).getInputStream().readNBytes(12);
            assertEquals("HTTP/1.1 200", new String(begin, StandardCharsets.US_ASCII));
        }
    }

    /**
     * Sends incomplete requests of all kinds. Others are still served, and the server finally closes the connection,
     * with a 4xx or without an answer.
     */
    @Test
    void halfOpenConnections() throws IOException {
        List<String> halves = List.of(
                "G",
                "GET /health",
                "GET /health HTTP/1.1\r\nHost: x\r\nX-Slow",
                "POST /api/v1/put HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n",
                "POST /api/v1/put HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n{\"key\":",
                "POST /api/v1/batch HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n9\r\n{\"op");
        for (int i = 0; i < 300; i++) {
            open().getOutputStream().write(bytes(halves.get(i % halves.size())));
        }
        serves("b");
        for (Socket socket : sockets) {
            RawHttp.Answer answer = RawHttp.read(socket.getInputStream());
            assertTrue(
                    answer.status() == 0 || answer.status() >= 400 && answer.status() < 500,
                    () -> "answered: " + answer.text());
        }
    }

    /** A client cannot keep a connection open forever by sending a byte from time to time. */
    @Test
    void slowConnections() throws Exception {
        String request =
                "POST /api/v1/put HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 1000\r\n\r\n";
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<?>> all = new ArrayList<>();
            for (int i = 0; i < 50; i++) {
                Socket socket = open();
                // Half of them are slow from the first byte, the others only with the body.
                String atOnce = i % 2 == 0 ? "" : request;
                socket.getOutputStream().write(bytes(atOnce));
                all.add(threads.submit(() -> drip(socket, request.substring(atOnce.length()) + " ".repeat(1000))));
            }
            serves("c");
            for (Future<?> one : all) {
                one.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Sends one byte after each pause without an answer, until the server closes the connection. */
    private static Void drip(Socket socket, String text) throws IOException {
        socket.setSoTimeout(200);
        InputStream in = socket.getInputStream();
        for (byte next : bytes(text)) {
            try {
                if (in.read() < 0) {
                    return null;
                }
                socket.setSoTimeout(RawHttp.TIMEOUT_MILLIS);
                RawHttp.Answer answer = RawHttp.read(in);
                assertTrue(answer.text().startsWith("TTP/1.1 4"), answer.text());
                return null;
            } catch (SocketTimeoutException stillOpen) {
                try {
                    socket.getOutputStream().write(next);
                } catch (SocketException closed) {
                    return null;
                }
            } catch (SocketException closed) {
                return null;
            }
        }
        throw new AssertionError("all of it was taken, however slowly it came");
    }

    /** Clients request large answers and do not read them. The server keeps only a limited amount for them. */
    @Test
    void readersThatDoNotRead() throws IOException {
        try (BlockDbClient client = server.client().build()) {
            for (int i = 0; i < 8; i++) {
                byte[] value = new byte[MIB];
                java.util.Arrays.fill(value, (byte) ('a' + i));
                client.put(Key.of("large" + i), value);
            }
        }
        for (int i = 0; i < 100; i++) {
            ask("/api/v1/scan?prefix=large&limit=1000");
        }
        serves("d");
    }

    /** Sends a request and does not read the answer. */
    private void ask(String target) throws IOException {
        Socket socket = new Socket();
        sockets.add(socket);
        // Must be set before connecting, because the system announces the buffer size then.
        socket.setReceiveBufferSize(4096);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
        socket.getOutputStream().write(bytes("GET " + target + " HTTP/1.1\r\nHost: x\r\n\r\n"));
    }

    /**
     * More clients than threads request the largest possible answers. No thread waits for them, and the heap is
     * sufficient.
     */
    @Test
    void hundredsOfLargeAnswersThatNobodyReads() throws IOException {
        byte[] table = bytes("{\"name\":\"t\",\"policy\":\"versioned\",\"proved\":true}");
        assertEquals(
                201,
                RawHttp.send(server.port(), RawHttp.post("/api/v1/tables", table))
                        .status());
        try (BlockDbClient client = server.client().build()) {
            client.put(Key.of("t", "large"), new byte[4 * MIB]);
        }
        List<String> targets = List.of(
                "/api/v1/get/large?table=t&raw=true",
                "/api/v1/get/bGFyZ2U=?table=t&encoding=base64",
                "/api/v1/get/large?table=t&receipt=true",
                "/api/v1/receipt/large?table=t",
                "/api/v1/state/key/large?table=t",
                "/api/v1/history/large?table=t",
                "/t/store",
                "/openapi.json");
        for (int i = 0; i < 900; i++) {
            ask(targets.get(i % targets.size()));
        }
        serves("g");
        // The heap must last until the last request has its answer or its refusal.
        for (int i = 0; i < sockets.size(); i++) {
            sockets.get(i).setSoTimeout((int) BACKLOG_TIMEOUT.toMillis());
            String status = new String(sockets.get(i).getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
            assertTrue(status.matches("HTTP/1.1 (200|429)"), targets.get(i % targets.size()) + " got '" + status + "'");
        }
    }

    /** More clients than threads announce a body and do not send it. */
    @Test
    void hundredsOfRequestsWithoutTheirBody() throws IOException {
        for (int i = 0; i < 900; i++) {
            open().getOutputStream()
                    .write(bytes("POST /api/v1/put HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n"
                            + "Content-Length: 16000\r\n\r\n{"));
        }
        serves("h");
    }

    /** An idle connection that was used before needs little memory. */
    @Test
    @Tag("soak")
    void thousandsOfConnectionsThatAreKept() throws IOException {
        for (int i = 0; i < 2_000; i++) {
            Socket socket = open();
            socket.getOutputStream().write(bytes("GET /health/live HTTP/1.1\r\nHost: x\r\n\r\n"));
            byte[] begin = socket.getInputStream().readNBytes(12);
            assertEquals("HTTP/1.1 200", new String(begin, StandardCharsets.US_ASCII));
        }
        serves("i");
    }

    /** The whole answer is larger than the heap, so it is sent in parts. */
    @Test
    @Tag("soak")
    void aHistoryLargerThanTheHeap() {
        byte[] value = new byte[4 * MIB];
        try (BlockDbClient client = server.client().build()) {
            client.createTable(new Table("t", Table.Policy.VERSIONED, false));
            for (int i = 0; i < 80; i++) {
                value[0] = (byte) i;
                client.put(Key.of("t", "k"), value);
            }
            int count = 0;
            for (Revision revision : client.history(Key.of("t", "k"))) {
                assertEquals((byte) count, revision.value()[0]);
                count++;
            }
            assertEquals(80, count);
        }
    }

    /**
     * Many clients send bodies of the maximum size at once. Each gets an answer, which may be a refusal, and the heap
     * is sufficient.
     */
    @Test
    void manyLargeBodiesAtOnce() throws Exception {
        byte[] value = Base64.getEncoder().encode(new byte[4 * MIB]);
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<RawHttp.Answer>> all = new ArrayList<>();
            for (int i = 0; i < 64; i++) {
                String key = Base64.getEncoder().encodeToString(bytes("huge" + i));
                byte[] before = bytes("{\"encoding\":\"base64\",\"key\":\"" + key + "\",\"value\":\"");
                byte[] after = bytes("\"}");
                byte[] head = RawHttp.postHead("/api/v1/put", before.length + value.length + after.length);
                // The clients share the value. With copies they would nearly fill the heap of the test.
                all.add(threads.submit(() -> RawHttp.send(server.port(), head, before, value, after)));
            }
            for (Future<RawHttp.Answer> one : all) {
                RawHttp.Answer answer = one.get();
                // On a busy machine, a body takes longer than this server's short body_timeout.
                boolean late = answer.status() == 400 && answer.text().contains("arrived too slowly");
                assertTrue(
                        late || List.of(201, 429, 503).contains(answer.status()), () -> "answered: " + answer.text());
            }
        } finally {
            threads.shutdownNow();
        }
        serves("e");
    }
}
