package io.blockdb.server.http;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.RunningServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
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
        HttpRequest head =
                request.method("HEAD", HttpRequest.BodyPublishers.noBody()).build();
        HttpResponse<byte[]> header = client.send(head, HttpResponse.BodyHandlers.ofByteArray());
        assertEquals(200, header.statusCode());
        assertEquals(0, header.body().length);
    }
}
