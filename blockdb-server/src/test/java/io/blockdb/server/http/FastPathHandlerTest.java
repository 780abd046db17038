package io.blockdb.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.server.http.fixtures.FaultyServer;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.node.FaultyDisk;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends each request twice, and compares the bytes of the answers. A header that repeats its method leads it to Javalin. */
@Tag("gate")
class FastPathHandlerTest {
    private static final String JSON = "Content-Type: application/json\r\n";

    private static final List<String> HEADERS = List.of(
            "",
            "Accept-Encoding: gzip\r\n",
            "Accept: application/octet-stream\r\n",
            "Accept: text/xml\r\n",
            "If-None-Match: *\r\n",
            "If-Match: \"x\"\r\n",
            "Origin: https://named.example\r\n",
            "Origin: https://other.example\r\n",
            "Content-Encoding: gzip\r\n",
            "Idempotency-Key: \r\n");

    private static RunningServer server;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        server = new RunningServer(
                directory, Map.of("server.cors_origins", "https://named.example,*", "limits.body_size", "2MB"));
        for (int length : new int[] {0, 10, 2_000, 8_191, 8_192, 200_000}) {
            assertEquals(
                    201, server.post("/api/v1/put", put("k" + length, length)).status());
        }
        assertEquals(201, server.post("/api/v1/batch", batch()).status());
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    private static String put(String key, int length) {
        return "{\"key\":\"" + key + "\",\"value\":\"" + "v".repeat(length) + "\"}";
    }

    private static String batch() {
        return IntStream.range(0, 300)
                .mapToObj(i -> put("b" + i, 1))
                .collect(Collectors.joining(",", "{\"operations\":[", "]}"));
    }

    @Test
    void gets() throws IOException {
        for (String target : List.of(
                "k0",
                "k10",
                "k2000",
                "k8191",
                "k8192",
                "k200000",
                "k10?receipt=true",
                "azEw?encoding=base64&consistency=eventual",
                "missing",
                "",
                "%ff",
                "k10?tabel=x",
                "k10?table=%zz",
                "k10?at=1&at=2")) {
            for (String headers : HEADERS) {
                compare("GET", "/api/v1/get/" + target, headers, "");
            }
        }
    }

    @Test
    void proofs() throws IOException {
        for (String headers : HEADERS) {
            for (String target : List.of(
                    "receipt/k10",
                    "receipt/k200000",
                    "receipt/missing",
                    "state/key/k10",
                    "ledger/checkpoint",
                    "ledger/consistency?from=1")) {
                compare("GET", "/api/v1/" + target, headers, "");
            }
            compare("POST", "/api/v1/ledger/written", headers + JSON + length("{}"), "{}");
        }
    }

    @Test
    void writes() throws IOException {
        for (String headers : HEADERS) {
            for (String body : List.of(put("k10", 10), put("k10", 11), "{", "")) {
                compare("POST", "/api/v1/put", headers + JSON + length(body), body);
            }
            compare("POST", "/api/v1/batch", headers + JSON + length(batch()), batch());
        }
        String large = put("k200000", 200_000);
        compare("POST", "/api/v1/put", JSON + length(large), large);
        compare("POST", "/api/v1/put?ledger=other", JSON + length(put("k0", 0)), put("k0", 0));
        compare("POST", "/api/v1/put", "Content-Type: text/plain\r\n" + length("x"), "x");
        compare("POST", "/api/v1/put", JSON + "Content-Length: 3000000\r\n", "");
        compare("POST", "/api/v1/put", JSON + "Content-Length: 10\r\n", "{");
        compare("POST", "/api/v1/put", JSON + "Transfer-Encoding: chunked\r\n", "1\r\n{\r\n1\r\n}\r\n0\r\n\r\n");
    }

    @Test
    void aWriteThatTakesTooLongIsAnsweredAndNoLongerCounted(@TempDir Path directory) throws IOException {
        FaultyDisk disk = new FaultyDisk();
        Map<String, String> settings = Map.of("server.request_timeout", "50ms", "limits.requests_per_address", "1");
        try (FaultyServer stalled = FaultyServer.open(disk, directory, settings)) {
            CompletableFuture<Boolean> syncFails = new CompletableFuture<>();
            disk.failWhen((operation, file) -> operation == FaultyDisk.Operation.SYNC && syncFails.join());
            try {
                String body = put("k", 1);
                String same = "X-Request-Id: same";
                RunningServer.Answer late = stalled.asked().post("/api/v1/put", body, same);
                assertEquals(504, late.status());
                assertEquals("true", late.field("retry_safe"));
                assertEquals(
                        late.body(),
                        stalled.asked()
                                .post("/api/v1/put", body, same, "X-HTTP-Method-Override: POST")
                                .body());
            } finally {
                syncFails.complete(false);
            }
        }
    }

    private static String length(String body) {
        return "Content-Length: " + body.length() + "\r\n";
    }

    private static void compare(String method, String target, String headers, String body) throws IOException {
        String head = method + " " + target + " HTTP/1.1\r\nHost: test\r\nX-Request-Id: same\r\n" + headers;
        assertEquals(
                exchange(head + "X-HTTP-Method-Override: " + method + "\r\n\r\n" + body),
                exchange(head + "\r\n" + body),
                head);
    }

    private static String exchange(String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            socket.getOutputStream().write(request.getBytes(ISO_8859_1));
            socket.shutdownOutput();
            String response = new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
            return unchunked(response.replaceFirst("Date: .*", ""));
        }
    }

    /** Gives a chunked response a declared length instead. The fast path declares more lengths than the servlet. */
    private static String unchunked(String response) {
        String chunked = "Transfer-Encoding: chunked\r\n";
        if (!response.contains(chunked)) {
            return response;
        }
        int bodyStart = response.indexOf("\r\n\r\n", response.indexOf(chunked)) + 4;
        StringBuilder body = new StringBuilder();
        for (int at = bodyStart; at < response.length(); ) {
            int data = response.indexOf("\r\n", at) + 2;
            int end = data + Integer.parseInt(response, at, data - 2, 16);
            body.append(response, data, end);
            at = end + 2;
        }
        return response.substring(0, bodyStart).replace(chunked, length(body.toString())) + body;
    }
}
