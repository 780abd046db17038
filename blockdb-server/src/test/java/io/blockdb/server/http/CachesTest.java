package io.blockdb.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.Description;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what caches may keep, and that the server ignores nothing that a client relies on. */
@Timeout(120)
class CachesTest {
    @TempDir
    private Path directory;

    private RunningServer server;

    @BeforeEach
    void start() throws IOException {
        server = new RunningServer(directory.resolve("db"));
        put("a", "1");
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    private void put(String key, String value) throws IOException {
        Answer answer = server.post("/api/v1/put", "{\"key\":\"" + key + "\",\"value\":\"" + value + "\"}");
        assertEquals(201, answer.status(), answer::toString);
    }

    @Test
    @Tag("gate")
    void everyAnswerSaysWhetherItMayBeKept() throws IOException {
        List<String> pages = List.of("/", "/console", "/docs", "/ledger", "/check", "/openapi.json");
        List<String> checkedEachTime = new ArrayList<>(pages);
        checkedEachTime.addAll(List.of("/api/v1/get/a", "/api/v1/get/a?raw=true"));
        for (String path : checkedEachTime) {
            Answer answer = server.get(path);
            assertEquals("no-cache", answer.header("Cache-Control"), answer::toString);
            Answer known = server.get(path, "If-None-Match: " + answer.header("ETag"));
            assertEquals("no-cache", known.header("Cache-Control"), known::toString);
        }
        for (Description.Operation operation : new Description().operations().values()) {
            String path = operation
                    .path()
                    .replaceAll("\\{[a-z_]+}", "1")
                    .replace("/watch", "/watch?from=99")
                    .replace("/subscribe/1", "/subscribe/1?endless=no");
            if (!pages.contains(path)) {
                Answer answer = server.send(operation.method(), path, null);
                assertEquals("no-store", answer.header("Cache-Control"), () -> path + answer);
            }
        }
        assertEquals("no-store", server.send("PUT", "/", null).header("Cache-Control"));
        assertEquals("no-store", server.get("/nowhere").header("Cache-Control"));
        assertEquals("no-store", server.raw("NONSENSE\r\n\r\n").header("Cache-Control"));
    }

    @Test
    void everyRepresentationHasItsOwnTag() throws IOException {
        put("long", "x".repeat(5000));
        Set<String> tags = new HashSet<>();
        for (String asked : List.of("long", "long?raw=true", "bG9uZw==?encoding=base64", "long?receipt=true")) {
            String path = "/api/v1/get/" + asked;
            for (String coding : List.of("identity", "gzip")) {
                Answer answer = server.get(path, "Accept-Encoding: " + coding);
                assertTrue(answer.head().contains("Vary: Accept-Encoding"), answer::toString);
                String tag = answer.header("ETag");
                assertTrue(tags.add(tag), () -> tag + " names two things");
                Answer known = server.get(path, "Accept-Encoding: " + coding, "If-None-Match: \"x\", " + tag);
                assertEquals(304, known.status(), known::toString);
                assertEquals(tag, known.header("ETag"));
            }
        }
        String json = server.get("/api/v1/get/a").header("ETag");
        Answer raw = server.get("/api/v1/get/a", "Accept: application/octet-stream", "If-None-Match: " + json);
        assertEquals("1", raw.body(), "the client has the JSON, and asks for the bytes");
        String compressed =
                server.get("/api/v1/get/long", "Accept-Encoding: gzip").header("ETag");
        assertEquals(
                200,
                server.get("/api/v1/get/long", "If-None-Match: " + compressed).status());
        assertNotEquals("", server.get("/openapi.json", "Accept-Encoding: gzip").header("ETag"));
    }

    @Test
    void valuesAreNeverServedAsPages() throws IOException {
        put("page", "<script>alert(1)</script>");
        Answer raw = server.get("/api/v1/get/page?raw=true");
        assertEquals("application/octet-stream", raw.header("Content-Type"));
        assertEquals("nosniff", raw.header("X-Content-Type-Options"));
        assertEquals("attachment", raw.header("Content-Disposition"));
        assertTrue(raw.header("Content-Security-Policy").startsWith("sandbox"), raw::toString);
    }

    private static void refused(Answer answer, String named) {
        assertEquals(400, answer.status(), answer::toString);
        assertEquals("InvalidRequest", answer.field("error"));
        assertTrue(answer.field("message").contains(named), answer::toString);
    }

    @Test
    void unsupportedConditionsAreRefused() throws IOException {
        String put = "{\"key\":\"b\",\"value\":\"1\"}";
        for (String condition : List.of("If-Match: \"x\"", "If-None-Match: \"x\"", "If-Unmodified-Since: now")) {
            String name = condition.substring(0, condition.indexOf(':'));
            refused(server.post("/api/v1/put", put, condition), name);
            refused(server.post("/api/v1/batch", "{\"operations\":[" + put + "]}", condition), name);
            refused(server.send("DELETE", "/api/v1/keys/a", null, condition), name);
            refused(server.post("/api/v1/ledger/keys/rotate", "", condition), name);
        }
        refused(server.get("/api/v1/get/a", "If-Match: \"x\""), "If-Match");
        refused(server.send("DELETE", "/api/v1/keys/a", "{\"table\":\"customers\"}"), "query");
        assertEquals(404, server.get("/api/v1/get/b").status());
    }

    @Test
    void unknownParametersAreRefused() throws IOException {
        refused(server.get("/api/v1/get/a?tabel=customers"), "did you mean 'table'?");
        refused(server.get("/api/v1/scan?Table=customers"), "did you mean 'table'?");
        refused(server.get("/api/v1/scan?table=a&table=b"), "2 times");
        refused(server.get("/health?verbose=true"), "has none");
        refused(server.send("DELETE", "/api/v1/keys/a?tabel=customers", null), "'table'");
        refused(server.post("/verify?quick=true", ""), "Known here: ledger");
        refused(server.get("/api/v1/watch?tabel=a"), "'table'");
        assertEquals(400, server.send("HEAD", "/api/v1/get/a?tabel=x", null).status());
        assertEquals(
                200, server.send("HEAD", "/api/v1/get/a?table=default", null).status());
        for (String path :
                List.of("/health?_=1", "/api/v1/get/a?_t=1&_t=2", "/docs?_x", "/api/v1/scan?", "/health?&")) {
            assertEquals(200, server.get(path).status(), path);
        }
    }
}
