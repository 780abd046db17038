package io.blockdb.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Principals;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.http.fixtures.Description;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests tables as paths: {@code /{table}/key/{key}} and the others. */
@Timeout(60)
class TableRoutesTest {
    private static final TableName PEOPLE = TableName.of("people");

    @TempDir
    private Path directory;

    private RunningServer server() throws IOException {
        return new RunningServer(directory.resolve("db"));
    }

    private static void put(RunningServer server, String path, String value) throws IOException {
        Answer answer = server.send("PUT", path, "{\"value\": \"" + value + "\"}");
        assertEquals(200, answer.status(), answer::toString);
        assertFalse(answer.body().contains("success"), answer::toString);
    }

    private static void is(String body, Answer answer) {
        assertEquals(200, answer.status(), answer::toString);
        assertEquals("application/json", answer.header("Content-Type"));
        assertEquals(body, answer.body());
    }

    @Test
    void keysAreWrittenReadAndDeleted() throws IOException {
        try (RunningServer server = server()) {
            put(server, "/people/key/ada", "12 Long Street");
            put(server, "/people/key/bob", "3 Short Street");
            put(server, "/people/key/ada", "7 New Street");
            is("{\"value\":\"7 New Street\"}", server.get("/people/key/ada"));
            is("{\"ada\":\"7 New Street\",\"bob\":\"3 Short Street\"}", server.get("/people/store"));
            is("[\"ada\",\"bob\"]", server.get("/people/keys"));
            is("{\"bob\":\"3 Short Street\"}", server.post("/people/keys", "[\"eve\", \"bob\", \"bob\"]"));
            assertEquals(200, server.send("DELETE", "/people/key/ada", null).status());
            assertEquals(404, server.send("DELETE", "/people/key/ada", null).status());
            Answer gone = server.get("/people/key/ada");
            assertEquals(404, gone.status());
            assertEquals("NotFound", gone.field("error"));
            assertEquals("/people/key/ada", gone.field("instance"));
            assertTrue(server.get("/api/v1/tables").body().contains("\"name\":\"people\",\"policy\":\"versioned\""));
            is("{}", server.get("/nowhere/store"));
            is("[]", server.get("/nowhere/keys"));
        }
    }

    @Test
    void aWriteOnceTableStaysOne() throws IOException {
        try (RunningServer server = server()) {
            server.post("/api/v1/put", "{\"table\": \"invoices\", \"key\": \"17\", \"value\": \"paid\"}");
            put(server, "/invoices/key/18", "open");
            assertEquals(
                    409,
                    server.send("PUT", "/invoices/key/18", "{\"value\": \"paid\"}")
                            .status());
            assertEquals(400, server.send("DELETE", "/invoices/key/18", null).status());
            is("{\"17\":\"paid\",\"18\":\"open\"}", server.get("/invoices/store"));
        }
    }

    @Test
    void anyTableAndKeyHasAPath() throws IOException {
        try (RunningServer server = server()) {
            put(server, "/a%2Fb%20%C3%A9/key/x/../y//%00%25?encoding=text", "odd");
            is("{\"value\":\"odd\"}", server.get("/a%2Fb%20%C3%A9/key/x%2F..%2Fy%2F%2F%00%25"));
            is("{\"x/../y//\\u0000%\":\"odd\"}", server.get("/a%2Fb%20%C3%A9/store"));
            assertTrue(server.get("/api/v1/tables").body().contains("\"name\":\"a/b é\""));
        }
    }

    @Test
    void badInputChangesNothing() throws IOException {
        try (RunningServer server = new RunningServer(directory.resolve("db"), Map.of("limits.value_size", "100"))) {
            String entries = server.get("/api/v1/tables").field("entries");
            for (String body : List.of("", "{}", "{\"value\": 1}", "{\"value\": \"\", \"ttl\": 1}", "[\"a\"]", "{")) {
                Answer answer = server.send("PUT", "/people/key/ada", body);
                assertEquals(400, answer.status(), answer::toString);
            }
            String fine = "{\"value\": \"x\"}";
            assertEquals(400, server.send("PUT", "/people/key/", fine).status());
            assertEquals(400, server.send("PUT", "/people/key/a?table=b", fine).status());
            assertEquals(
                    400,
                    server.send("PUT", "/people/key/a", fine, "Idempotency-Key: " + "x".repeat(129))
                            .status());
            assertEquals(
                    400,
                    server.send("PUT", "/people/key/a", fine, "If-None-Match: *")
                            .status());
            assertEquals(403, server.send("PUT", "/_people/key/a", fine).status());
            assertEquals(
                    413,
                    server.send("PUT", "/people/key/a", "{\"value\": \"" + "x".repeat(101) + "\"}")
                            .status());
            for (String body : List.of("", "{}", "[1]", "[\"a\"", "[\"\"]", "[\"a\"] 1")) {
                assertEquals(400, server.post("/people/keys", body).status(), body);
            }
            for (String table : List.of("%zz", "%ff", "%00", "x".repeat(256))) {
                Answer answer = server.get("/" + table + "/keys");
                assertEquals(400, answer.status(), answer::toString);
            }
            assertEquals(entries, server.get("/api/v1/tables").field("entries"));
        }
    }

    /** Every route of the server begins with a name that no table can have here. */
    @Test
    @Tag("gate")
    void noTableHidesARoute() throws IOException {
        try (RunningServer server = server()) {
            for (Description.Operation operation :
                    new Description().operations().values()) {
                String first = operation.path().split("/", -1)[1];
                if (first.isEmpty() || TablePaths.isTemplate(operation.path())) {
                    continue;
                }
                assertTrue(TablePaths.isOfTheServer(first), () -> "add '" + first + "' to TablePaths");
                for (String rest : List.of("/key/x", "/store", "/keys", "/subscribe/x")) {
                    Answer answer = server.get("/" + first + rest);
                    assertEquals(404, answer.status(), answer::toString);
                }
                String body = "{\"value\": \"x\"}";
                Answer answer = server.send("PUT", "/" + first + "/key/x", body);
                assertEquals("NO_SUCH_PATH", answer.field("reason"), answer::toString);
                // Each path below /console could be a file.
                String allowed = first.equals("console") ? "GET, HEAD, OPTIONS" : "OPTIONS";
                assertEquals(allowed, allowed(server, "/" + first + "/key/x"));
            }
            assertEquals(404, server.get("/%61pi/keys").status());
            assertEquals("DELETE, GET, HEAD, OPTIONS, PUT", allowed(server, "/people/key/a/b"));
        }
    }

    @Test
    void theGuideListsTheNamesOfTheServer() throws IOException {
        String guide = Files.readString(Path.of("../docs/develop/http.md"));
        String names = guide.substring(guide.indexOf("<!-- names -->"));
        Matcher name = Pattern.compile("`([a-z]+)`").matcher(names.substring(0, names.indexOf("\n\n")));
        Set<String> listed = new TreeSet<>();
        while (name.find()) {
            listed.add(name.group(1));
        }
        assertEquals(new TreeSet<>(TablePaths.OF_THE_SERVER), listed);
    }

    private static String allowed(RunningServer server, String path) throws IOException {
        return server.send("OPTIONS", path, null).header("Allow");
    }

    @Test
    void bytesThatAreNotTextNeedBase64() throws IOException {
        try (BlockDb db = BlockDb.open(directory.resolve("db"), Options.defaults())) {
            db.put(PEOPLE, text("photo"), new byte[] {(byte) 0xff});
        }
        try (RunningServer server = server()) {
            for (String path : List.of("/people/key/photo", "/people/store")) {
                Answer answer = server.get(path);
                assertEquals(406, answer.status(), answer::toString);
                assertTrue(answer.field("message").contains("encoding=base64"), answer::toString);
            }
            is("[\"photo\"]", server.get("/people/keys"));
            is("{\"value\":\"/w==\"}", server.get("/people/key/cGhvdG8=?encoding=base64"));
            is("{\"cGhvdG8=\":\"/w==\"}", server.get("/people/store?encoding=base64"));
            is("{\"cGhvdG8=\":\"/w==\"}", server.post("/people/keys?encoding=base64", "[\"cGhvdG8=\"]"));
        }
    }

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** A table is sent in many parts, whatever its size. */
    @Test
    @Tag("gate")
    void aLargeTableIsSentWhole() throws IOException {
        Map<String, @Nullable Object> all = new TreeMap<>();
        try (BlockDb db = BlockDb.open(directory.resolve("db"), Options.defaults())) {
            for (int block = 0; block < 20; block++) {
                WriteBatch batch = new WriteBatch();
                for (int i = 0; i < 500; i++) {
                    String key = "key-%02d-%03d".formatted(block, i);
                    String value = (key + " é\n").repeat(i % 50 == 0 ? 2_000 : 3);
                    batch.put(PEOPLE, text(key), text(value));
                    all.put(key, value);
                }
                db.write(batch);
            }
        }
        try (RunningServer server = server()) {
            assertEquals(
                    all,
                    new TreeMap<>(JsonTree.object(
                            JsonTree.parse(server.get("/people/store").body()))));
            assertEquals(
                    List.copyOf(all.keySet()),
                    JsonTree.array(JsonTree.parse(server.get("/people/keys").body())));
            String keys = JsonTree.text(List.copyOf(all.keySet()));
            assertEquals(
                    all,
                    new TreeMap<>(JsonTree.object(
                            JsonTree.parse(server.post("/people/keys", keys).body()))));
            Answer head = server.send("HEAD", "/people/store", null);
            assertEquals(200, head.status());
            assertEquals("", head.body());
        }
    }

    /** An entry that cannot be sent ends the answer in a way that nobody takes for complete. */
    @Test
    void anIncompleteAnswerSaysSo() throws IOException {
        try (BlockDb db = BlockDb.open(directory.resolve("db"), Options.defaults())) {
            db.put(PEOPLE, text("a"), text("x".repeat(200_000)));
            db.put(PEOPLE, text("b"), new byte[] {(byte) 0xff});
        }
        try (RunningServer server = server()) {
            String answer = RunningServer.rawUntil(
                            server.port(), "GET /people/store HTTP/1.1\r\nHost: test\r\n\r\n", "NotAcceptable")
                    .body();
            assertTrue(answer.contains("key 'b' or its value is not text in UTF-8"), answer);
            assertFalse(answer.contains("\r\n0\r\n"), answer);
        }
    }

    @Test
    void aKeyIsWatched() throws IOException {
        try (RunningServer server = server()) {
            put(server, "/people/key/ada", "old");
            Answer first = RunningServer.rawUntil(
                    server.port(), "GET /people/subscribe/ada HTTP/1.1\r\nHost: test\r\n\r\n", "id: ");
            assertTrue(first.header("Content-Type").startsWith("text/event-stream"), first::toString);
            String id = first.body()
                    .substring(first.body().indexOf("id: ") + 4)
                    .lines()
                    .findFirst()
                    .orElseThrow();
            put(server, "/people/key/bob", "other");
            put(server, "/people/key/ada", "new");
            Answer next = RunningServer.rawUntil(
                    server.port(),
                    "GET /people/subscribe/ada HTTP/1.1\r\nHost: test\r\nLast-Event-ID: " + id + "\r\n\r\n",
                    "\"key\":\"ada\"");
            assertTrue(next.body().contains("\"value\":\"new\""), next::toString);
            assertFalse(next.body().contains("other"), next::toString);
        }
    }

    @Test
    void rightsAreThoseOfTheOtherRoutes() throws IOException {
        Path path = directory.resolve("db");
        String writer;
        String reader;
        try (BlockDb db = BlockDb.open(path, Options.defaults())) {
            db.createTable(PEOPLE, TablePolicy.VERSIONED, false);
            writer = token(db.principals(), "writer", Role.WRITER);
            reader = token(db.principals(), "reader", Role.READER);
        }
        try (RunningServer server = new RunningServer(path, Map.of("auth.enabled", "true"))) {
            String body = "{\"value\": \"x\"}";
            assertEquals(401, server.send("PUT", "/people/key/a", body).status());
            assertEquals(403, server.send("PUT", "/people/key/a", body, reader).status());
            assertEquals(200, server.send("PUT", "/people/key/a", body, writer).status());
            Answer refused = server.send("PUT", "/places/key/a", body, writer);
            assertEquals(403, refused.status(), refused::toString);
            assertTrue(refused.field("message").contains("there is no table 'places'"), refused::toString);
            for (String read : List.of("/people/key/a", "/people/store", "/people/keys")) {
                assertEquals(401, server.get(read).status());
                assertEquals(200, server.get(read, reader).status());
            }
            assertEquals(401, server.get("/people/subscribe/a").status());
            assertEquals(
                    403, server.send("DELETE", "/people/key/a", null, reader).status());
        }
    }

    private static String token(Principals principals, String name, Role role) throws IOException {
        String id = principals.add(name, List.of(Grant.of(role)), "").id();
        return "Authorization: Bearer "
                + principals.createToken(id, "of a test", 0, "").text().reveal();
    }

    @Test
    void theyCanBeSwitchedOff() throws IOException {
        try (RunningServer server =
                new RunningServer(directory.resolve("db"), Map.of("server.table_routes", "false"))) {
            Answer answer = server.send("PUT", "/people/key/a", "{\"value\": \"x\"}");
            assertEquals(404, answer.status(), answer::toString);
            assertEquals("/people/key/a", answer.field("instance"));
            assertEquals(404, server.get("/people/subscribe/a").status());
            assertNotEquals(404, server.get("/api/v1/scan").status());
        }
    }
}
