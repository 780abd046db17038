package io.blockdb.server.http;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.TrialServer;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that responses of every length arrive complete, and compressed if the client accepts that. */
@Timeout(120)
@Tag("gate")
class HttpResponseSenderTest {
    /** The number of requests that a client sends without reading. Their responses have 16 MB. */
    private static final int PIPELINED = 300;

    @TempDir
    private Path directory;

    @Test
    void acceptsGzip() {
        for (String yes : new String[] {"gzip", "br, GZip", "deflate;q=0.1,gzip;q=0.5", "gzip ; q=1.0"}) {
            assertTrue(HttpResponseSender.takesGzip(yes), yes);
        }
        for (String no : new String[] {null, "", "identity", "gzipped", "gzip;q=0", "br, gzip; q=0.000"}) {
            assertFalse(HttpResponseSender.takesGzip(no), no);
        }
    }

    @Test
    void everyLength() throws Exception {
        HttpClient client = HttpClient.newHttpClient();
        try (RunningServer server = new RunningServer(directory.resolve("db"));
                RunningServer plain =
                        new RunningServer(directory.resolve("plain"), Map.of("server.enable_compression", "false"))) {
            for (int length : new int[] {0, 1, 4_095, 4_096, 8_191, 8_192, 8_193, 65_536, 65_537, 1_000_000}) {
                String value = "0123456789".repeat(length / 10 + 1).substring(0, length);
                String body = "{\"key\":\"k" + length + "\",\"value\":\"" + value + "\"}";
                for (RunningServer each : new RunningServer[] {server, plain}) {
                    assertEquals(201, each.post("/api/v1/put", body).status());
                    for (int round = 0; round < 2; round++) {
                        check(client, each, value, false);
                        check(client, each, value, each == server && length >= 4_096);
                    }
                    assertEquals(value, each.get("/api/v1/get/k" + length).field("value"));
                }
            }
        }
    }

    @Test
    void aClientThatDoesNotReadHoldsOneCountedResponseAndNoThread() throws Exception {
        try (TrialServer server = new TrialServer(directory)) {
            server.node().database().put("k".getBytes(StandardCharsets.UTF_8), new byte[40_000]);
            String receipt =
                    RunningServer.at(server.port()).get("/api/v1/receipt/k").body();
            byte[] expected = receipt.getBytes(StandardCharsets.UTF_8);
            await("the first response is released", () -> server.memory.taken() == 0);

            try (Socket socket = stalled(server, expected.length)) {
                assertEquals(200, RunningServer.at(server.port()).get("/health").status());
                InputStream in = new BufferedInputStream(socket.getInputStream());
                for (int i = 0; i < PIPELINED; i++) {
                    String head = readHead(in);
                    assertTrue(head.contains("\r\nContent-Length: " + expected.length + "\r\n"), head);
                    assertArrayEquals(expected, in.readNBytes(expected.length));
                }
            }
            await("the responses that were read are released", () -> server.memory.taken() == 0);

            stalled(server, expected.length).close();
            await("the response that was never read is released", () -> server.memory.taken() == 0);
        }
    }

    /**
     * Requests more receipts than the socket buffers hold, and reads none. Returns when the server has reserved the
     * memory of one response, while no thread is working on it.
     */
    private static Socket stalled(TrialServer server, int length) throws Exception {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(16 << 10);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
        String request = "GET /api/v1/receipt/k HTTP/1.1\r\nHost: test\r\n\r\n";
        socket.getOutputStream().write(request.repeat(PIPELINED).getBytes(StandardCharsets.UTF_8));
        await("one response waits without a thread", () -> {
            long taken = server.memory.taken();
            return taken >= length - HttpResponseSender.AT_ONCE
                    && taken <= length
                    && Thread.getAllStackTraces().values().stream()
                            .flatMap(Arrays::stream)
                            .noneMatch(frame -> frame.getClassName().startsWith(FastPathHandler.class.getName()));
        });
        return socket;
    }

    private static String readHead(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            assertTrue(next >= 0, head::toString);
            head.append((char) next);
        }
        return head.toString();
    }

    /** The connection is reused, to check that the next response is not mistaken for part of this one. */
    private static void check(HttpClient client, RunningServer server, String value, boolean gzip)
            throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + server.port() + "/api/v1/get/k" + value.length() + "?raw=true");
        HttpRequest.Builder request = HttpRequest.newBuilder(uri);
        if (gzip) {
            request.header("Accept-Encoding", "gzip");
        }
        HttpResponse<byte[]> answer = client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        assertEquals(200, answer.statusCode());
        assertEquals(
                gzip ? "gzip" : "",
                answer.headers().firstValue("Content-Encoding").orElse(""));
        byte[] body = answer.body();
        if (gzip) {
            try (GZIPInputStream in = new GZIPInputStream(new ByteArrayInputStream(body))) {
                body = in.readAllBytes();
            }
        }
        assertArrayEquals(value.getBytes(StandardCharsets.UTF_8), body);
        assertEquals(
                answer.body().length <= ChunkedResponseWriter.PART ? answer.body().length : -1,
                answer.headers().firstValueAsLong("Content-Length").orElse(-1),
                "only a response that needs several writes is chunked");
        HttpRequest head =
                request.method("HEAD", HttpRequest.BodyPublishers.noBody()).build();
        HttpResponse<byte[]> header = client.send(head, HttpResponse.BodyHandlers.ofByteArray());
        assertEquals(200, header.statusCode());
        assertEquals(0, header.body().length);
    }
}
