package io.blockdb.client.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Seed;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Answers as servers and proxies frame them, in pieces of any size. */
class HttpResponseReaderTest {
    private static final String OK = "HTTP/1.1 200 OK\r\n";
    private static final String SIZED = OK + "Content-Length: 5\r\n\r\nhello";
    private static final String CHUNKED = OK + "Transfer-Encoding: Chunked\r\n\r\n";
    private static final String CHUNKS = CHUNKED + "2;name=value\r\nhe\r\n03\r\nllo\r\n0\r\nTrailer: x\r\n\r\n";

    private final Random random = Seed.random();

    private HttpResponseReader reader(String sent) {
        return new HttpResponseReader(
                new ByteArrayInputStream(sent.getBytes(ISO_8859_1)) {
                    @Override
                    public synchronized int read(byte[] into, int offset, int length) {
                        return super.read(into, offset, Math.min(length, 1 + random.nextInt(9)));
                    }
                },
                10);
    }

    @Test
    void everyFramingGivesTheBody() throws IOException {
        Map<String, Boolean> reusable = Map.of(
                SIZED,
                true,
                CHUNKS,
                true,
                "HTTP/1.1 100 Continue\r\n\r\n" + SIZED,
                true,
                "HTTP/1.1 200\ncontent-length:5\ncontent-length: 5\n\nhello",
                true,
                OK + "\r\nhello",
                false,
                OK + "Connection: Close\r\nContent-Length: 5\r\n\r\nhello",
                false,
                SIZED.replace("1.1", "1.0"),
                false);
        for (Map.Entry<String, Boolean> each : reusable.entrySet()) {
            HttpResponseReader reader = reader(each.getKey());
            assertEquals("hello", new String(reader.read().body(), ISO_8859_1), each.getKey());
            assertEquals(each.getValue(), reader.isReusable(), each.getKey());
        }
    }

    @Test
    void headersAreFoundInAnyCase() throws IOException {
        ApiResponse response = reader(
                        "HTTP/1.1 204 No Content\r\nCONTENT-TYPE: text/plain; a=b\r\nx-blockdb-leader: n2\r\n\r\n")
                .read();
        assertEquals(List.of(204, "text/plain", "n2"), List.of(response.status(), response.type(), response.leader()));
    }

    /** Otherwise the next call would take the surplus for its answer. */
    @Test
    void aConnectionWithSurplusBytesIsNotReused() throws IOException {
        HttpResponseReader reader =
                new HttpResponseReader(new ByteArrayInputStream((SIZED + SIZED).getBytes(ISO_8859_1)), 10);
        assertEquals(200, reader.read().status());
        assertFalse(reader.isReusable());
    }

    @Test
    void anAnswerThatIsCutFails() {
        for (String whole : List.of(SIZED, CHUNKS)) {
            for (int length = 0; length < whole.length(); length++) {
                assertThrows(IOException.class, reader(whole.substring(0, length))::read, whole.substring(0, length));
            }
        }
    }

    @Test
    void wrongAndEndlessAnswersSayWhy() {
        Map<String, String> reasons = Map.ofEntries(
                Map.entry("SSH-2.0-OpenSSH\r\n", "status line"),
                Map.entry(OK + "no colon\r\n\r\n", "no name"),
                Map.entry(OK + "Content-Length: -1\r\n\r\n", "not a number"),
                Map.entry(OK + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab", "not a number"),
                Map.entry(OK + "Content-Length: " + "9".repeat(30) + "\r\n\r\n", "not a number"),
                Map.entry(OK + "Content-Length: 4294967297\r\n\r\n", "more than 10 bytes"),
                Map.entry(OK + "\r\neleven bytes", "more than 10 bytes"),
                Map.entry(CHUNKED + "6\r\nabcdef\r\n".repeat(2), "more than 10 bytes"),
                Map.entry(CHUNKED + "1\r\nab\r\n", "longer than it says"),
                Map.entry(OK + "Transfer-Encoding: gzip\r\n\r\n", "transfer coding"),
                Map.entry(OK + "A: b\r\n".repeat(HttpResponseReader.LINES_MAX), "headers of the answer have more"),
                Map.entry("HTTP/1.1 100 Continue\r\n\r\n".repeat(5_000), "headers of the answer have more"));
        reasons.forEach((sent, reason) -> {
            String message = assertThrows(IOException.class, reader(sent)::read).getMessage();
            assertTrue(message.contains(reason), message);
        });
    }
}
