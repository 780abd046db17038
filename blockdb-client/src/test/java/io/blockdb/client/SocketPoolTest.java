package io.blockdb.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpsServer;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.HttpSocket;
import io.blockdb.client.wire.SocketPool;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The connections of calls that wait. */
@Timeout(120)
class SocketPoolTest {
    private static final String STATS = "{\"success\":true}";
    private static final String ANSWER = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: "
            + STATS.length() + "\r\n\r\n" + STATS;

    private final ExecutorService callers = Executors.newCachedThreadPool();
    private ServerSocket server;
    private BlockDbClient client;

    @BeforeEach
    void start() throws IOException {
        server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        server.setSoTimeout(60_000);
        client = once(url()).build();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
        callers.shutdownNow();
    }

    private String url() {
        return "http://127.0.0.1:" + server.getLocalPort();
    }

    private static BlockDbClientBuilder once(String url) {
        return BlockDbClient.builder(url).retryFor(Duration.ZERO).timeout(Duration.ofMinutes(5));
    }

    private Socket accept() throws IOException {
        Socket connection = server.accept();
        connection.setSoTimeout(60_000);
        return connection;
    }

    /** The head of the next request; empty if the connection ends. */
    private static String request(Socket connection) throws IOException {
        StringBuilder head = new StringBuilder();
        for (int next;
                head.indexOf("\r\n\r\n") < 0
                        && (next = connection.getInputStream().read()) >= 0; ) {
            head.append((char) next);
        }
        return head.toString();
    }

    private static String serve(Socket connection) throws IOException {
        String head = request(connection);
        connection.getOutputStream().write(ANSWER.getBytes(ISO_8859_1));
        return head;
    }

    @Test
    void oneConnectionCarriesCallAfterCallUntilTheClientIsClosed() throws Exception {
        Future<?> calls = callers.submit(() -> List.of(client.stats(), client.stats()));
        try (Socket connection = accept()) {
            assertTrue(serve(connection).contains("\r\nHost: 127.0.0.1:" + server.getLocalPort() + "\r\n"));
            assertTrue(serve(connection).startsWith("GET /stats HTTP/1.1\r\n"));
            calls.get();

            client.close();

            assertEquals("", request(connection));
        }
    }

    @Test
    void aConnectionThatTheServerHasClosedCostsNoAttempt() throws Exception {
        for (int i = 0; i < 3; i++) {
            Future<?> call = callers.submit(client::stats);
            try (Socket connection = accept()) {
                serve(connection);
                call.get();
            }
        }
    }

    @Test
    void anIdleConnectionIsClosed() throws Exception {
        SocketPool socketPool =
                new SocketPool(new HttpSocket.Options(null, Duration.ofMinutes(1), 100, "test"), Duration.ofMillis(50));
        URI address = URI.create(url());
        HttpSocket socket = socketPool.open(address).get();
        try (Socket connection = accept()) {
            Future<?> served = callers.submit(() -> serve(connection));
            assertEquals(
                    200, socket.exchange(AdminCalls.stats().request(), null).status());
            served.get();

            socketPool.keep(address, socket);

            assertEquals("", request(connection));
            assertNull(socketPool.take(address));
        }
    }

    @Test
    void anInterruptEndsAHandshakeThatHangs() throws Exception {
        try (BlockDbClient secure = once(url().replace("http:", "https:"))
                .connectTimeout(Duration.ofMinutes(5))
                .build()) {
            Future<?> call = callers.submit(secure::stats);
            try (Socket connection = accept()) {
                assertTrue(connection.getInputStream().read() >= 0);

                call.cancel(true);

                assertTrue(
                        connection.getInputStream().readAllBytes().length > 0, "the rest of the greeting, and the end");
            }
        }
    }

    @Test
    void aRefusalIsReadAlthoughTheServerTakesOnlyAPartOfTheRequest() throws Exception {
        Future<?> call = callers.submit(() -> client.put(Key.of("k"), new byte[12 << 20]));
        try (Socket connection = accept()) {
            request(connection);
            String body = Front.Reply.problem(413, "TooLarge", "").text();
            String head =
                    "HTTP/1.1 413 Too Large\r\nContent-Type: application/json\r\nContent-Length: " + body.length();
            connection.getOutputStream().write((head + "\r\n\r\n" + body).getBytes(ISO_8859_1));
        }
        assertInstanceOf(
                RefusedException.class,
                assertThrows(ExecutionException.class, call::get).getCause());
    }

    @Test
    void aTokenCannotAddHeaders() throws Exception {
        try (BlockDbClient forging =
                once(url()).token(() -> "secret\r\nX-Forged: 1").build()) {
            String message =
                    assertThrows(IllegalArgumentException.class, forging::stats).getMessage();

            assertFalse(message.contains("secret"), message);
            try (Socket connection = accept()) {
                assertEquals("", request(connection));
            }
        }
    }

    @Test
    void aTokenFromAFileMayEndWithALineFeed() throws Exception {
        try (BlockDbClient reading = once(url()).token("secret\r\n").build()) {
            Future<?> call = callers.submit(() -> reading.stats());
            try (Socket connection = accept()) {
                assertTrue(request(connection).contains("Authorization: Bearer secret\r\n"));
            }
            call.cancel(true);
        }
    }

    @Test
    void anAsynchronousCallDoesNotPrintABrokenToken() {
        try (BlockDbClient broken = once(url()).token("secret\nsecond line").build()) {
            Exception failure = assertThrows(
                    Exception.class, () -> broken.getAsync(Key.of("k")).get());

            assertFalse(failure.toString().contains("secret"), failure.toString());
            assertTrue(failure.toString().contains("the token has the character U+000A"), failure.toString());
        }
    }

    @Test
    void theProxyOfTheJvmIsUsed() throws Exception {
        ProxySelector before = ProxySelector.getDefault();
        ProxySelector.setDefault(ProxySelector.of((InetSocketAddress) server.getLocalSocketAddress()));
        try (Front behind = Front.alone((request, front) -> Front.Reply.problem(500, "NotThroughTheProxy", ""));
                BlockDbClient proxied = once(behind.url()).build()) {
            Future<?> call = callers.submit(proxied::stats);
            try (Socket connection = accept()) {
                assertTrue(serve(connection).startsWith("GET " + behind.url() + "/stats "));
                call.get();
            }
        } finally {
            ProxySelector.setDefault(before);
        }
    }

    @Test
    @Tag("gate")
    void aCertificateMustBeTrustedAndNameTheHost(@TempDir Path directory) throws Exception {
        SSLContext tls = selfSigned(directory.resolve("keys.p12"), "ip:127.0.0.1");
        List<InetSocketAddress> peers = new CopyOnWriteArrayList<>();
        HttpsServer https = Front.secureServer(tls);
        https.createContext("/", exchange -> {
            try (exchange) {
                peers.add(exchange.getRemoteAddress());
                exchange.getResponseHeaders().set("Content-Type", "application/json");
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(STATS.getBytes(ISO_8859_1));
            }
        });
        https.start();
        String url = "https://127.0.0.1:" + https.getAddress().getPort();
        try (BlockDbClient trusting = once(url).tls(tls).build();
                BlockDbClient distrusting = once(url).build();
                BlockDbClient misnaming =
                        once(url.replace("127.0.0.1", "localhost")).tls(tls).build()) {
            assertEquals(trusting.stats(), trusting.stats());
            for (BlockDbClient refusing : List.of(distrusting, misnaming)) {
                assertInstanceOf(
                        SSLHandshakeException.class,
                        assertThrows(UnreachableException.class, refusing::stats)
                                .getCause());
            }
            assertEquals(List.of(peers.get(0), peers.get(0)), peers, "two requests, on one connection");
        } finally {
            https.stop(0);
        }
    }

    /** A context that has a certificate for a host, and trusts only that. */
    private static SSLContext selfSigned(Path file, String host) throws Exception {
        String password = "changeit";
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(), "-keystore", file.toString()));
        command.addAll(List.of(
                ("-genkeypair -keyalg EC -dname CN=test -ext san=" + host + " -storepass " + password).split(" ", -1)));
        Process keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(keytool.getInputStream().readAllBytes(), ISO_8859_1);
        assertEquals(0, keytool.waitFor(), output);
        KeyStore store = KeyStore.getInstance(file.toFile(), password.toCharArray());
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, password.toCharArray());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }
}
