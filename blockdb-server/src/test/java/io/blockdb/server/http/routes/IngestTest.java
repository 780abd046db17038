package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.http.fixtures.TrialServer;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import io.blockdb.testing.Seed;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The route for events, on a server with small limits: a batch has 20 operations, and a value 1 KB. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
class IngestTest {
    private static final String A = "{\"id\":\"a\", \"n\":1.50e0}";
    private static final String B = "{\"id\":\"b\",\"text\":\"Zoë\"}";
    private static final String GZIP = "Content-Encoding: gzip";

    private TrialServer server;
    private BlockDb db;
    private String admin;
    private String table;
    private int tables;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        server = new TrialServer(
                directory,
                Map.of(
                        "auth.enabled", "true",
                        "limits.batch_operations", "20",
                        "limits.value_size", "1KB",
                        "limits.batch_size", "4KB",
                        "limits.body_size", "256KB"));
        db = server.node().database();
        admin = token("admin", Grant.of(Role.ADMIN));
    }

    @BeforeEach
    void nextTable() {
        table = "t" + tables++;
    }

    @AfterAll
    void stop() throws IOException {
        server.close();
    }

    private String token(String name, Grant grant) throws IOException {
        return token(db, name, grant);
    }

    private static String token(BlockDb db, String name, Grant grant) throws IOException {
        String id = db.principals().add(name, List.of(grant), "").id();
        return "Authorization: Bearer "
                + db.principals().createToken(id, "", 0, "").text().reveal();
    }

    /** Sends a body in chunks. It has no type unless a header gives it one. */
    private static Answer send(int port, String target, byte[] body, String... headers) throws IOException {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes(("POST /api/v1/ingest/" + target + " HTTP/1.1\r\nHost: test\r\nConnection: close\r\n"
                        + Stream.of(headers).map(header -> header + "\r\n").collect(Collectors.joining())
                        + "Transfer-Encoding: chunked\r\n\r\n"
                        + (body.length == 0 ? "" : Integer.toHexString(body.length) + "\r\n"))
                .getBytes(UTF_8));
        request.writeBytes(body);
        request.writeBytes(((body.length == 0 ? "" : "\r\n") + "0\r\n\r\n").getBytes(UTF_8));
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            request.writeTo(socket.getOutputStream());
            return RunningServer.read(socket.getInputStream());
        }
    }

    private Answer send(String query, byte[] body, String... headers) throws IOException {
        return send(
                server.port(),
                table + "?" + query,
                body,
                Stream.concat(Stream.of(admin), Stream.of(headers)).toArray(String[]::new));
    }

    private Answer send(String body) throws IOException {
        return send("key=id", body.getBytes(UTF_8));
    }

    private Answer keeping(String body) throws IOException {
        return send("key=id&refused=" + table + "r", body.getBytes(UTF_8));
    }

    private Answer as(String token, String query, String body) throws IOException {
        return send(server.port(), table + "?" + query, body.getBytes(UTF_8), token);
    }

    private static String events(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> "{\"id\":" + i + "}\n").collect(Collectors.joining());
    }

    private static byte[] gzip(String... members) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (String member : members) {
            try (GZIPOutputStream out = new GZIPOutputStream(all)) {
                out.write(member.getBytes(UTF_8));
            }
        }
        return all.toByteArray();
    }

    private Map<String, String> stored(String name) throws IOException {
        Map<String, String> all = new TreeMap<>();
        try (Cursor cursor = db.cursor(TableName.of(name), KeyRange.all())) {
            while (cursor.next()) {
                all.put(new String(cursor.key(), UTF_8), new String(cursor.value(), UTF_8));
            }
        }
        return all;
    }

    /** @param expected the counts that are not 0, such as {@code written 2, existing 1} */
    static void assertCounts(String expected, Answer answer) {
        assertEquals(200, answer.status(), answer::toString);
        assertEquals(
                expected,
                Stream.of("written", "existing", "erased", "tombstones", "refused")
                        .filter(name -> !answer.field(name).equals("0"))
                        .map(name -> name + " " + answer.field(name))
                        .collect(Collectors.joining(", ")),
                answer::toString);
    }

    private void assertRefused(int status, String message, Task<Answer> request) throws IOException {
        assertRefused(db, status, message, request);
    }

    static void assertRefused(BlockDb db, int status, String message, Task<Answer> request) throws IOException {
        long before = db.snapshot().sequence();
        Answer answer = request.run();
        assertEquals(status, answer.status(), answer::toString);
        assertTrue(answer.body().contains(message), answer::toString);
        assertEquals(before, db.snapshot().sequence(), "nothing was written");
    }

    @Test
    void eventsAreTakenOutOfTheirEnvelopes() throws IOException {
        String envelope =
                "{\"kind\":\"[\\\"\",\"x\":{\"items\":[1]},\"data\":{\"items\":[" + A + ",\n" + B + "]},\"z\":[{}]}\n";
        assertRefused(400, "add array=data.items to", () -> send(envelope));
        assertRefused(413, "add array=logs to", () -> send("{\"logs\":[" + (A + ",").repeat(99) + A + "]}"));
        assertRefused(400, "with the array 'items'", () -> as(admin, "key=id&array=items", envelope));
        String query = "key=id&array=data.items";
        assertRefused(
                400,
                "line 3 (event 4): field 'id'",
                () -> as(admin, query, envelope + "{\"data\":{\"items\":[null,{}]}}"));
        assertCounts(
                "written 2, existing 2, refused 1",
                as(admin, query + "&refused=" + table + "r", envelope + A + envelope));
        assertEquals(Map.of("a", A, "b", B), stored(table));
        assertEquals(List.of(A), List.copyOf(stored(table + "r").values()));
    }

    @Test
    void aPartlyWrittenRequestGets504InsteadOf429() throws Exception {
        String bad = "x".repeat(1000);
        assertCounts("refused 1", keeping(bad));
        await("earlier requests have ended", () -> server.memory.taken() == 0);
        try (MemoryBudget.Account others = server.memory.forRequest()) {
            others.take(server.memory.max(), "other requests");
            assertRefused(429, "later", () -> keeping(bad + "\nworse"));
            Answer partly = keeping(A + "\n" + bad + "\nworse");
            assertEquals(504, partly.status(), partly::toString);
            assertTrue(partly.body().contains("have written 1 event"), partly::toString);
        }
        assertCounts("existing 1, refused 2", keeping(A + "\n" + bad + "\nworse"));
    }

    @Test
    void everyFormOfABodyHasTheSameEvents() throws IOException {
        assertCounts("written 2", send(A + "\n" + B));
        assertEquals(Map.of("a", A, "b", B), stored(table));
        long entries = db.snapshot().sequence();

        for (String body : List.of(
                "\ufeff\r\n" + A + " \r\n\r\n" + B + "\r\n",
                "[" + B + ",\n" + A + "]",
                A + B,
                "\u001e" + A + "\n\u001e" + B + "\n",
                A + "\n\ufeff" + B,
                A + "\n{\n  \"id\": \"b\",\n  \"text\": \"Zoë\"\n}")) {
            assertCounts("existing 2", send(body));
        }
        assertCounts("existing 2", send("key=id", gzip(A + "\n{", "", B.substring(1)), GZIP));
        assertCounts("existing 1", send("key=id", gzip(A)));
        for (String type : List.of("application/x-ndjson", "text/plain; charset=utf-8", "application/jsonl")) {
            assertCounts("existing 1", send("key=id", A.getBytes(UTF_8), "Content-Type: " + type));
        }
        assertCounts("", send(""));
        assertCounts("", send("[]"));
        assertEquals(entries, db.snapshot().sequence());
    }

    @Test
    void aTemplateFindsItsFieldsInAnEnvelope() throws IOException {
        String event = "{\"schema\":{},\"payload\":{\"op\":\"d\",\"source\":{\"lsn\":12345678901234567890.10}}}";
        String key = "key=" + URLEncoder.encode("{{{payload.source.lsn}}}/{payload.op}", UTF_8);

        Answer answer = send(key, ("[" + event + ",null,{\"schema\":null,\"payload\":null}]").getBytes(UTF_8));

        assertCounts("written 1, tombstones 2", answer);
        assertEquals(Map.of("{12345678901234567890.10}/d", event), stored(table));
        assertCounts("tombstones 1", send("null"));
    }

    @Test
    void aBadLineIsNamedAndChangesNothing() throws IOException {
        assertRefused(400, "line 3 (event 2): field 'id' is missing", () -> send(A + "\n\n{}\n" + B));
        assertRefused(400, "\"event\":2,\"line\":1", () -> send("[" + A + ",7]"));
        assertRefused(400, "name a table for the bad ones in the parameter refused", () -> send(A + "\n{}"));
        assertRefused(400, "line 2: not valid JSON", () -> send(A + "\n{\"id\":1\n" + B));
        assertRefused(400, "line 3: not valid JSON", () -> send("[" + A + ",\n" + B + ",\n{x}]"));
        assertRefused(400, "line 1: not valid JSON", () -> send("[" + A + "," + B));
        assertRefused(400, "line 1: not valid JSON", () -> send("{\"id\":1,\"id\":2}"));
        assertRefused(400, "line 1: the key is empty", () -> send("{\"id\":\"\"}"));
        assertRefused(400, "lone surrogate", () -> send("{\"id\":\"\\ud800\"}"));
        byte[] latin = B.getBytes(ISO_8859_1);
        assertRefused(400, "line 1: the line is not valid UTF-8", () -> send("key=id", latin));
        assertRefused(413, "line 2: the event has", () -> send(A + "\n{\"id\":\"" + "x".repeat(1024) + "\"}"));
    }

    @Test
    void aBadRequestChangesNothing() throws IOException {
        byte[] body = A.getBytes(UTF_8);
        assertRefused(400, "key must be a field", () -> send("", body));
        assertRefused(400, "key cannot have {#line}", () -> send("key=%7B%23line%7D", body));
        assertRefused(400, "another table", () -> send("key=id&refused=" + table, body));
        assertRefused(415, "use gzip", () -> send("key=id", body, "Content-Encoding: zstd"));
        assertRefused(415, "must be JSON", () -> send("key=id", body, "Origin: http://test"));
        assertRefused(
                415,
                "must be JSON",
                () -> send("key=id", body, "Origin: http://test", "Content-Type: text/plain;json"));
        assertRefused(400, "not valid gzip", () -> send("key=id", body, GZIP));
        byte[] packed = gzip(A + "\n", B);
        assertRefused(400, "not valid gzip", () -> send("key=id", Arrays.copyOf(packed, packed.length - 3), GZIP));
        packed[gzip(A + "\n").length]++;
        assertRefused(400, "are not gzip data", () -> send("key=id", packed, GZIP));
        assertRefused(413, "the decompressed body is longer", () -> send("key=id", gzip(" ".repeat(300_000)), GZIP));
        assertRefused(413, "more than 50000 events", () -> send("null\n".repeat(50_001)));
        byte[] event = ("{\"id\":\"" + "x".repeat(1000) + "\"}").getBytes(UTF_8);
        assertRefused(400, "more than 64,000 bytes", () -> send("key=" + "%7Bid%7D".repeat(100), event));
    }

    @Test
    void unpackedBytesCountAgainstTheBudget() throws IOException {
        String path = "/api/v1/ingest/" + table + "?key=id";
        byte[] packed = gzip(A + " ".repeat(100_000));
        try (MemoryBudget.Account others = server.memory.forRequest();
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            others.take(server.memory.max() - server.memory.taken() - 1000, "other clients");
            socket.getOutputStream()
                    .write(("POST " + path + " HTTP/1.0\r\n" + admin + "\r\nContent-Length: " + packed.length
                                    + "\r\n\r\n")
                            .getBytes(UTF_8));
            socket.getOutputStream().write(packed);
            assertEquals(429, RunningServer.read(socket.getInputStream()).status());
        }
        assertCounts("written 1", send("key=id", packed));
    }

    @Test
    void aLockedKeyGetsARetryable503() throws IOException {
        send(A);
        server.fail(new StoreException(ErrorCode.LOCKED, "the key is locked"), true);
        try {
            assertRefused(503, "a transaction has locked a key", () -> send(B));
        } finally {
            server.fail(null, false);
        }
    }

    @Test
    void batchesMayBeCutDifferentlyAndRepeatAnEvent() throws IOException {
        assertCounts("written 10", send(events(0, 10)));
        assertCounts("written 5, existing 5", send(events(5, 15)));
        assertCounts("written 55, existing 85", send(events(0, 70) + events(0, 70)));
        assertCounts("written 1, existing 99", send(A.repeat(100)));
        String large = events(70, 80).replace("}", ",\"text\":\"" + "x".repeat(900) + "\"}");
        assertCounts("written 10", send(large));
        assertEquals(81, stored(table).size());
    }

    @Test
    void twoEventsWithOneKeyAreNamed() throws IOException {
        assertRefused(
                409,
                "line 3: the key 'a' belongs to another event, at line 1",
                () -> send(A + "\n" + B + "\n{\"id\":\"a\"}"));
        send(A);
        assertRefused(409, "line 2: the key 'a' already exists", () -> send(B + "\n{\"id\":\"a\"}"));
        assertRefused(409, "line 51: the key 'a' already exists", () -> send(events(0, 50) + "{\"id\":\"a\"}"));
    }

    @Test
    void racingRequestsWriteEachEventOnce() throws Exception {
        assertEquals(200, race(List.of(server.port()), table, admin));
        assertEquals(200, stored(table).size());
    }

    /** Several shippers send the same 200 events, each in cuts of its own. Returns the sum of what they have written. */
    private static int race(List<Integer> ports, String table, String token) throws Exception {
        Random seeds = Seed.random();
        List<CompletableFuture<Integer>> shippers = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            Random random = new Random(seeds.nextLong());
            int port = ports.get(i % ports.size());
            shippers.add(Task.later(task -> new Thread(task).start(), () -> {
                int written = 0;
                for (int from = 0, to; from < 200; from = to) {
                    to = Math.min(200, from + 1 + random.nextInt(50));
                    Answer answer =
                            send(port, table + "?key=id", events(from, to).getBytes(UTF_8), token);
                    assertEquals(200, answer.status(), answer::toString);
                    int own = Integer.parseInt(answer.field("written"));
                    assertEquals(to - from, own + Integer.parseInt(answer.field("existing")), answer::toString);
                    written += own;
                }
                return written;
            }));
        }
        return shippers.stream().mapToInt(CompletableFuture::join).sum();
    }

    @Test
    void refusedLinesAreKeptOnceBesideTheGoodOnes() throws IOException {
        String other = "{\"id\":\"a\"}";
        List<String> bad = List.of("[INFO] started", "{\"id\":1", "{}", other);
        String body = String.join("\r\n", bad.get(0), A, bad.get(1), bad.get(2), B, other);

        Answer first = keeping(body);
        assertCounts("written 2, refused 4", first);
        assertTrue(first.body().contains("{\"line\":4,\"event\":4,\"message\":\"field 'id' is missing"), first::body);
        long entries = db.snapshot().sequence();
        assertCounts("existing 2, refused 4", keeping(body));
        assertCounts("existing 1, refused 2", keeping(other + "\n{}\n" + A));

        assertEquals(entries, db.snapshot().sequence());
        assertEquals(Map.of("a", A, "b", B), stored(table));
        assertEquals(
                bad.stream().sorted().toList(),
                stored(table + "r").values().stream().sorted().toList());
    }

    @Test
    void aRefusedLineOfAnyLengthIsKept() throws IOException {
        String line = "{\"id\":\"" + "0123456789".repeat(1200) + "\"}";
        assertCounts("written 1, refused 1", keeping(line + "\n" + A));
        assertEquals(line, String.join("", stored(table + "r").values()));
    }

    @Test
    void anErasedEventDoesNotComeBack() throws IOException {
        db.createTable(TableName.of(table), TablePolicy.WRITE_ONCE, true);
        send(A);
        String erase = JsonTree.text(Map.of("table", table, "key", "a", "reason", "asked"));
        assertEquals(
                200,
                RunningServer.at(server.port())
                        .post("/api/v1/erase", erase, admin)
                        .status());

        assertCounts("written 1, erased 1", send(A + "\n" + B));
        assertCounts("erased 1", as(token(table, Grant.of(Role.WRITER)), "key=id&refused=" + table + "r", A));

        assertNull(db.find(TableName.of(table), new byte[] {'a'}).value());
        assertEquals(Map.of(), stored(table + "r"));
    }

    @Test
    void onlyWriteOnceTablesTakeEvents() throws IOException {
        db.createTable(TableName.of(table + "r"), TablePolicy.VERSIONED, false);
        assertRefused(409, "NOT_WRITE_ONCE", () -> keeping(A));
        table += "r";
        assertRefused(409, "NOT_WRITE_ONCE", () -> send(A));

        db.put(TableName.of("undeclared"), new byte[] {'a'}, A.getBytes(UTF_8));
        table = "undeclared";
        assertCounts("written 1, existing 1", send(A + B));
        table = "default";
        assertCounts("written 2", send(A + B));
        assertArrayEquals(B.getBytes(UTF_8), db.get(TableName.DEFAULT, new byte[] {'b'}));
    }

    @Test
    void aUniqueIndexNamesItsLineOnlyToAReader() throws IOException {
        db.createTable(TableName.of(table), TablePolicy.WRITE_ONCE, false);
        db.createUniqueIndex(TableName.of(table), "u", "n", "");
        send("{\"id\":1,\"n\":1}");
        String body = "{\"id\":1,\"n\":1}\n{\"id\":2,\"n\":2}\n{\"id\":3,\"n\":1}";
        String writer = token(table, Grant.of(Role.WRITER));

        assertRefused(409, "line 3: ", () -> send(body));
        Answer hidden = as(writer, "key=id", body.substring(body.indexOf('\n')));
        assertEquals("DUPLICATE_VALUE", hidden.field("reason"));
        assertFalse(hidden.body().contains("line"), hidden::body);
        assertRefused(403, "may not read", () -> as(writer, "key=id&refused=r", body));
        assertCounts("written 1, existing 1, refused 1", keeping(body));
    }

    @Test
    void anEventThatFailsTheRuleIsABadEvent() throws IOException {
        db.createTable(TableName.of(table), TablePolicy.WRITE_ONCE, false);
        db.setRule(TableName.of(table), "id > 0 and n > 0", "");
        String body = "{\"id\":1,\"n\":1}\n{\"id\":2}\n{\"id\":0,\"n\":1}\n{\"id\":3,\"n\":0}";

        assertRefused(400, "line 2: table '" + table + "' requires n > 0,", () -> send(body));
        Answer kept = keeping(body);
        assertCounts("written 1, refused 3", kept);
        assertTrue(kept.body().matches(".*:2,[^}]*n > 0.*:4,[^}]*n > 0.*:3,[^}]*id > 0.*"), kept::body);
    }

    @Test
    void withoutImplicitTablesItCreatesNoneAndFeedsNoneThatWasOnlyWrittenTo() throws IOException {
        db.put(TableName.of(table + "r"), new byte[1], new byte[1]);
        db.setImplicitTables(false, "");
        try {
            assertRefused(404, "'" + table + "' was not created", () -> send(A));
            db.createTable(TableName.of(table), TablePolicy.WRITE_ONCE, false);
            assertCounts("written 1", send(A));
            byte[] event = A.getBytes(UTF_8);
            assertRefused(
                    404,
                    "r' was not created",
                    () -> send(server.port(), table + "r?key=id&refused=" + table, event, admin));
        } finally {
            db.setImplicitTables(true, "");
        }
    }

    @Test
    void aWriterWhoMayNotReadLearnsTheRuleOfItsTableAndNoOlderValue() throws IOException {
        send("{\"id\":1,\"pin\":2}");
        db.createTable(TableName.of(table + "other"), TablePolicy.WRITE_ONCE, false);
        db.setRule(TableName.of(table), "pin > 1000", "");
        db.setRule(TableName.of(table + "other"), "secret = 1", "");
        String writer = token(table, new Grant(Role.WRITER, TableName.of(table)));

        assertEquals(
                as(writer, "key=id", "{\"id\":1,\"pin\":3}").body(),
                as(writer, "key=id", "{\"id\":1,\"pin\":2}").body());
        String listed =
                RunningServer.at(server.port()).get("/api/v1/tables", writer).body();
        assertTrue(listed.contains("pin > 1000") && !listed.contains("secret"), listed);
    }

    @Test
    void aWriterWhoMayNotReadRepeatsItsOwnEventsAndCannotGuessOthers() throws IOException {
        String writer = token(table, new Grant(Role.WRITER, TableName.of(table)));
        assertCounts("written 3", as(writer, "key=id", events(0, 3)));
        assertCounts("existing 3", as(writer, "key=id", events(0, 3)));
        assertCounts("written 2, existing 2", as(writer, "key=id", events(1, 5)));
        assertRefused(409, "already exists with another event", () -> as(writer, "key=id", "{\"id\":1,\"x\":0}"));
        assertRefused(403, "may not write", () -> as(writer, "key=id&refused=other", A));

        send("{\"id\":\"ada\",\"pin\":2}");
        Answer right = as(writer, "key=id", "{\"id\":\"ada\",\"pin\":2}");
        assertEquals(409, right.status());
        assertEquals(as(writer, "key=id", "{\"id\":\"ada\",\"pin\":3}").body(), right.body());
    }

    @Test
    @Tag("full")
    void aBodyTimeoutGetsARetryable503(@TempDir Path directory) throws IOException {
        try (RunningServer slow = new RunningServer(directory, Map.of("limits.body_timeout", "100ms"))) {
            Answer answer = slow.raw("POST /api/v1/ingest/t?key=id HTTP/1.0\r\nContent-Length: 9\r\n\r\n{");
            assertEquals(503, answer.status(), answer::toString);
        }
    }

    @Test
    @Tag("full")
    void everyMemberOfAClusterWithShardsTakesEventsOfAWriter(@TempDir Path directory) throws Exception {
        String writer;
        String reader;
        try (BlockDb first = BlockDb.open(directory.resolve("node0"), Options.defaults())) {
            writer = token(first, "writer", Grant.of(Role.WRITER));
            reader = token(first, "reader", Grant.of(Role.READER));
        }
        try (ShardedServers cluster = new ShardedServers(directory, 3, Map.of("auth.enabled", "true"))) {
            cluster.growTo(4, reader);
            List<Integer> ports = IntStream.range(0, 4)
                    .mapToObj(i -> cluster.member(i).port())
                    .toList();
            assertEquals(200, race(ports, "t", writer));

            byte[] body = (events(150, 250) + "{\"id\":7,\"x\":0}").getBytes(UTF_8);
            for (int port : ports) {
                Answer refused = send(port, "t?key=id", body, writer);
                assertEquals("101", refused.field("line"), refused::toString);
            }
            assertCounts("written 50, existing 50, refused 1", send(ports.get(3), "t?key=id&refused=r", body, writer));
            Answer count = cluster.member(1).get("/api/v1/scan?table=t&count=true", reader);
            assertEquals("250", count.field("count"));
        }
    }
}
