package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Principals;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.Transaction;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.TrialServer;
import io.blockdb.server.security.RecordedReads;
import io.blockdb.service.Task;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every route, asked by every kind of caller. A route that the table lacks fails the test. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
class RightsTest {
    private enum Kind {
        NOBODY,
        REMOVED,
        NO_GRANTS,
        OTHER_TABLE,
        READER,
        WRITER,
        AUDITOR,
        ADMIN
    }

    private static final Set<Kind> ALL = EnumSet.allOf(Kind.class);
    private static final Set<Kind> KNOWN = EnumSet.range(Kind.NO_GRANTS, Kind.ADMIN);
    private static final Set<Kind> READS = Set.of(Kind.READER, Kind.ADMIN);
    private static final Set<Kind> WRITES = Set.of(Kind.WRITER, Kind.ADMIN);
    private static final Set<Kind> PROVES = Set.of(Kind.READER, Kind.AUDITOR, Kind.ADMIN);
    private static final Set<Kind> AUDITS = Set.of(Kind.AUDITOR, Kind.ADMIN);
    private static final Set<Kind> ADMIN = Set.of(Kind.ADMIN);

    /** The routes for readers that never show a value, and so need no line in the log of reads. */
    private static final Set<String> ONLY_KEYS = Set.of(
            "GET /api/v1/tx/{tx_id}/receipt",
            "GET /api/v1/ledger/batch",
            "GET /api/v1/ledger/moment",
            "GET /api/v1/breaks");

    private static final String KEY = "{\"table\":\"t\",\"key\":\"k\"}";
    private static final String PUT = "{\"table\":\"t\",\"key\":\"k\",\"value\":\"secret\"}";
    private static final String SOMEBODY = "0123456789abcdef";

    /**
     * @param route method and template
     * @param query what follows the path; {@code SEQUENCE} is that of an entry of the table
     */
    private record Row(String route, String query, String body, Set<Kind> allowed) {}

    private static final List<Row> TABLE = Stream.of(
                    rows(
                            ALL,
                            "GET /",
                            "GET /openapi.json",
                            "GET /docs",
                            "GET /docs/{file}",
                            "GET /console",
                            "GET /console/<file>",
                            "GET /ledger",
                            "GET /check"),
                    rows(
                            ALL,
                            "GET /health",
                            "GET /health/live",
                            "GET /health/ready",
                            "GET /health/readable",
                            "GET /membership"),
                    rows(ALL, "GET /cluster/status", "GET /cluster/health", "POST /api/v1/auth/login"),
                    rows(ALL, "GET /api/v1/auth/methods"),
                    rows(KNOWN, "GET /stats", "GET /metrics", "GET /cluster/balance", "GET /api/v1/auth/whoami"),
                    rows(KNOWN, "GET /api/v1/tables", "GET /api/v1/indexes", "POST /api/v1/auth/logout"),
                    rows(KNOWN, "GET /api/v1/ledger/checkpoint", "GET /api/v1/ledger/checkpoints"),
                    rows(KNOWN, "GET /api/v1/ledger/submission-keys", "GET /api/v1/tiles/{ledger_id}/checkpoint"),
                    rows(KNOWN, "GET /api/v1/tiles/{ledger_id}/tile/{level}/<index>"),
                    rows(AUDITS, "GET /api/v1/tiles/{ledger_id}/tile/entries/<index>"),
                    rows(ALL, "POST /api/v1/witness/add-checkpoint", "GET /api/v1/witness/key"),
                    rows(ALL, "GET /api/v1/witness/{origin_hash}/checkpoint"),
                    rows(KNOWN, "GET /api/v1/ledger/consistency?from=1", "GET /api/v1/ledger/keys"),
                    rows(KNOWN, "GET /api/v1/ledger/anchors"),
                    rows(KNOWN, "POST /api/v1/tx", "GET /api/v1/tx/{tx_id}"),
                    rows(KNOWN, "POST /api/v1/tx/{tx_id}/commit", "POST /api/v1/tx/{tx_id}/rollback"),
                    rows(READS, "GET /api/v1/get/<key>?table=t", "GET /api/v1/history/<key>?table=t"),
                    rows(READS, "GET /api/v1/scan?table=t", "GET /api/v1/find?table=t"),
                    rows(READS, "POST /api/v1/lookup?table=t [\"k\"]"),
                    rows(READS, "GET /{table}/key/<key>", "GET /{table}/store", "GET /{table}/keys"),
                    rows(READS, "POST /{table}/keys [\"k\"]", "POST /api/v1/tx/{tx_id}/get " + KEY),
                    rows(READS, "POST /api/v1/tx/{tx_id}/scan {\"table\":\"t\"}"),
                    rows(PROVES, "GET /api/v1/receipt/<key>?table=t", "GET /api/v1/ledger/receipt?sequence=SEQUENCE"),
                    rows(PROVES, "GET /api/v1/tx/{tx_id}/receipt", "GET /api/v1/ledger/batch?sequence=SEQUENCE"),
                    rows(KNOWN, "GET /api/v1/ledger/recent", "POST /api/v1/ledger/written {\"request_id\":\"r\"}"),
                    rows(PROVES, "GET /api/v1/activity?table=t"),
                    rows(PROVES, "GET /api/v1/breaks?table=t"),
                    rows(PROVES, "GET /api/v1/ledger/moment?table=t", "GET /api/v1/diff?table=t"),
                    rows(PROVES, "GET /api/v1/state/key/<key>?table=t", "GET /api/v1/state/history/<key>?table=t"),
                    rows(PROVES, "GET /api/v1/state/scan?table=t", "GET /api/v1/evidence?table=t"),
                    rows(PROVES, "POST /api/v1/evidence?table=t&question=diff"),
                    rows(PROVES, "GET /api/v1/watch?table=t", "GET /{table}/subscribe/<key>"),
                    rows(WRITES, "DELETE /api/v1/keys/<key>?table=t", "DELETE /{table}/key/<key>"),
                    rows(WRITES, "POST /api/v1/put " + PUT, "POST /api/v1/batch {\"operations\":[" + PUT + "]}"),
                    rows(WRITES, "POST /api/v1/ingest/{table}?key=id {\"id\":\"secret\"}"),
                    rows(WRITES, "POST /api/v1/batches {\"batches\":[{\"operations\":[" + PUT + "]}]}"),
                    rows(WRITES, "POST /api/v1/import?table=t&key=id {\"id\":\"own\"}"),
                    rows(WRITES, "PUT /{table}/key/<key> {\"value\":\"secret\"}"),
                    rows(WRITES, "POST /api/v1/tx/{tx_id}/put " + PUT, "POST /api/v1/tx/{tx_id}/delete " + KEY),
                    rows(
                            AUDITS,
                            "GET /api/v1/ledger/blocks",
                            "GET /api/v1/ledger/blocks/{height}?values=true",
                            "POST /verify"),
                    rows(AUDITS, "GET /stats/duties"),
                    rows(AUDITS, "GET /api/v1/erasures", "GET /api/v1/auth/principals", "GET /api/v1/auth/tokens"),
                    rows(ADMIN, "POST /api/v1/tables", "POST /api/v1/tables/{name}", "PATCH /api/v1/tables/{name}"),
                    rows(ADMIN, "POST /api/v1/indexes", "DELETE /api/v1/indexes/{name}", "POST /api/v1/erase"),
                    rows(ADMIN, "POST /api/v1/erase/revisions", "POST /api/v1/implicit-tables"),
                    rows(ADMIN, "GET /api/v1/tables/{name}/due?erase_after=1d"),
                    rows(ADMIN, "POST /api/v1/erasures/resume"),
                    rows(AUDITS, "GET /api/v1/holds"),
                    rows(ADMIN, "POST /api/v1/holds", "POST /api/v1/holds/{name}/release"),
                    rows(ADMIN, "POST /api/v1/ledger/keys/rotate", "POST /api/v1/backup", "GET /cluster/locks"),
                    rows(ADMIN, "POST /api/v1/ledger/keys/stolen"),
                    rows(ADMIN, "POST /cluster/add", "DELETE /cluster/remove/{node_id}"),
                    rows(ADMIN, "POST /cluster/transfer-leadership"),
                    rows(ADMIN, "POST /api/v1/auth/principals", "DELETE /api/v1/auth/principals/{id}"),
                    rows(
                            ADMIN,
                            "POST /api/v1/auth/principals/{id}/grants",
                            "DELETE /api/v1/auth/principals/{id}/grants"),
                    rows(ADMIN, "POST /api/v1/auth/principals/{id}/password {\"password\":\"long enough\"}"),
                    rows(ADMIN, "POST /api/v1/auth/tokens", "DELETE /api/v1/auth/tokens/{token_id}"))
            .flatMap(List::stream)
            .toList();

    private final Map<Kind, String> tokens = new EnumMap<>(Kind.class);
    private final RecordedReads reads = new RecordedReads("t");
    private TrialServer server;
    private BlockDb db;
    private RunningServer http;
    private String committed;
    private long sequence;

    /** @param requests each a method, a template with its query, and perhaps a body */
    private static List<Row> rows(Set<Kind> allowed, String... requests) {
        return Stream.of(requests)
                .map(request -> request.split(" ", 3))
                .map(words -> new Row(
                        words[0] + " " + words[1].replaceAll("\\?.*", ""),
                        words[1].replaceAll("^[^?]*", ""),
                        words.length > 2 ? words[2] : "",
                        allowed))
                .toList();
    }

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        server = new TrialServer(
                directory, reads.settings(Map.of("auth.enabled", "true", "auth.password_rounds", "100000")));
        http = RunningServer.at(server.port());
        db = server.node().database();
        TableName table = TableName.of("t");
        TableName other = TableName.of("other");
        db.createTable(table, TablePolicy.VERSIONED, false);
        Map<Kind, List<Grant>> grants = Map.of(
                Kind.REMOVED, List.of(Grant.of(Role.ADMIN)),
                Kind.NO_GRANTS, List.of(),
                Kind.OTHER_TABLE, List.of(new Grant(Role.READER, other), new Grant(Role.WRITER, other)),
                Kind.READER, List.of(new Grant(Role.READER, table)),
                Kind.WRITER, List.of(new Grant(Role.WRITER, table)),
                Kind.AUDITOR, List.of(Grant.of(Role.AUDITOR)),
                Kind.ADMIN, List.of(Grant.of(Role.ADMIN)));
        tokens.put(Kind.NOBODY, "X-Nothing: 1");
        for (Kind kind : grants.keySet()) {
            tokens.put(kind, token(db.principals().add(kind.name(), grants.get(kind), "")));
        }
        db.principals().remove(db.principals().named(Kind.REMOVED.name()).id(), "");
        // A bundle also has the entry before its transaction.
        sequence = db.put(table, new byte[] {'j'}, "secret".getBytes(UTF_8)).sequence();
        committed = begin(tokens.get(Kind.ADMIN));
        db.put(table, new byte[] {'j'}, new byte[0]);
        http.post("/api/v1/tx/" + committed + "/put", PUT, tokens.get(Kind.ADMIN));
        assertEquals(
                200,
                http.post("/api/v1/tx/" + committed + "/commit", "", tokens.get(Kind.ADMIN))
                        .status());
    }

    @AfterAll
    void stop() throws IOException {
        reads.close();
        server.close();
    }

    private String token(Principal principal) throws IOException {
        return "Authorization: Bearer "
                + db.principals().createToken(principal.id(), "", 0, "").text().reveal();
    }

    private String begin(String token) throws IOException {
        Answer begun = http.post("/api/v1/tx", "", token);
        return begun.status() == 201 ? String.valueOf(field(begun, "tx_id")) : committed;
    }

    private static Object field(Answer answer, String name) {
        return JsonTree.object(JsonTree.parse(answer.body())).get(name);
    }

    @Test
    void theTableHasEveryRoute() {
        assertEquals(
                server.routes().stream()
                        .map(route -> route.method().name() + " " + route.template())
                        .sorted()
                        .toList(),
                TABLE.stream().map(Row::route).sorted().toList());
    }

    @Test
    @Tag("gate")
    void eachCallerMayDoWhatTheTableSaysAndARefusalLeavesNoEntry() throws IOException {
        for (Row row : TABLE) {
            for (Kind kind : Kind.values()) {
                String token = tokens.get(kind);
                String route = row.route;
                String path = route.substring(route.indexOf(' ') + 1)
                        .replace(
                                "{tx_id}",
                                route.endsWith("/receipt") || !route.contains("{tx_id}") ? committed : begin(token))
                        .replace("{table}", "t")
                        .replace("<key>", "k")
                        .replace("<file>", "client/index.js")
                        .replace("<index>", "000.p/1")
                        .replace("{height}", Long.toString(db.blockOf(sequence).height()))
                        .replaceAll("\\{[a-z_]+}", SOMEBODY);
                boolean stream = route.contains("watch") || route.contains("subscribe");
                long before = db.snapshot().sequence();
                reads.clear();

                Answer answer = http.send(
                        stream ? "HEAD" : route.substring(0, route.indexOf(' ')),
                        path + row.query.replace("SEQUENCE", Long.toString(sequence)),
                        row.body,
                        token);

                String what = kind + " " + route + ": " + answer;
                if (row.allowed.contains(kind)) {
                    assertFalse(Set.of(401, 403, 500).contains(answer.status()), what);
                    boolean mayShowValues =
                            READS.equals(row.allowed) || (PROVES.equals(row.allowed) && !ONLY_KEYS.contains(route));
                    reads.check(what, ALL.equals(row.allowed) ? "" : answer.body(), mayShowValues);
                } else {
                    assertEquals(KNOWN.contains(kind) ? 403 : 401, answer.status(), what);
                    assertEquals(before, db.snapshot().sequence(), what);
                }
                assertFalse(
                        answer.body().replace("submission_secret_file", "").contains("secret")
                                && !READS.contains(kind)
                                && !ALL.equals(row.allowed),
                        what);
            }
        }
    }

    /** The write waits for a lock, so its rights were checked before the change and it is ordered after it. */
    @ParameterizedTest
    @CsvSource({"remove, 401", "revoke token, 401", "revoke grant, 403", "add grant, 201"})
    void aWriteThatIsOrderedAfterAChangeOfRightsObeysIt(String change, int status) throws Exception {
        TableName table = TableName.of("t");
        Grant grant = new Grant(Role.WRITER, table);
        Principal writer = db.principals().add(change, List.of(grant), "");
        Principals.Issued issued = db.principals().createToken(writer.id(), "", 0, "");
        byte[] key = change.getBytes(UTF_8);
        String put = JsonTree.text(Map.of("table", "t", "key", change, "value", "v"));
        long waits = db.transactions().counts().lockWaits();
        CompletableFuture<Answer> answer;
        try (Transaction holder = db.begin()) {
            assertNull(holder.getForUpdate(table, key));
            answer = Task.later(
                    task -> new Thread(task).start(),
                    () -> http.post(
                            "/api/v1/put",
                            put,
                            "Authorization: Bearer " + issued.text().reveal()));
            await("the write waits", () -> db.transactions().counts().lockWaits() > waits);
            switch (change) {
                case "remove" -> db.principals().remove(writer.id(), "");
                case "revoke token" ->
                    db.principals().revokeToken(writer.id(), issued.token().id(), "");
                case "revoke grant" -> db.principals().changeGrants(writer.id(), List.of(), List.of(grant), "");
                default -> db.principals().changeGrants(writer.id(), List.of(Grant.of(Role.READER)), List.of(), "");
            }
        }

        assertEquals(status, answer.get().status());
        assertEquals(status == 201, db.find(table, key) != null);
    }

    @Test
    void aReadThatHasWaitedForItsBodyObeysARemoval() throws Exception {
        Principal reader = db.principals().add("slow", List.of(Grant.of(Role.READER)), "");
        String head = "POST /t/keys HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nExpect: 100-continue\r\n"
                + token(reader) + "\r\nContent-Length: 5\r\n\r\n";
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            socket.getOutputStream().write(head.getBytes(UTF_8));
            String goOn = "HTTP/1.1 100 Continue\r\n\r\n";
            assertEquals(goOn, new String(socket.getInputStream().readNBytes(goOn.length()), UTF_8));
            db.principals().remove(reader.id(), "");
            socket.getOutputStream().write("[\"k\"]".getBytes(UTF_8));

            assertEquals(401, RunningServer.read(socket.getInputStream()).status());
        }
    }

    @Test
    void aCommitObeysARevocationAndOthersDoNotLearnWhyItFailed() throws IOException {
        Grant grant = new Grant(Role.WRITER, TableName.of("t"));
        Principal writer = db.principals().add("committer", List.of(grant), "");
        String token = token(writer);
        String path = "/api/v1/tx/" + begin(token);
        assertEquals(200, http.post(path + "/put", PUT, token).status());
        db.principals().changeGrants(writer.id(), List.of(), List.of(grant), "");
        long before = db.snapshot().sequence();

        assertEquals(403, http.post(path + "/commit", "", token).status());

        assertEquals(before, db.snapshot().sequence());
        assertEquals("aborted", field(http.get(path, token), "state"));
        assertEquals(404, http.get(path, tokens.get(Kind.WRITER)).status());
    }

    @Test
    void aWriterWhoMayNotReadCannotTestAGuess() throws IOException {
        TableName pins = TableName.of("pins");
        db.createTable(pins, TablePolicy.WRITE_ONCE, false);
        db.createUniqueIndex(pins, "u", "pin", "");
        db.put(pins, "ada".getBytes(UTF_8), "{\"pin\":2}".getBytes(UTF_8));
        String token = token(db.principals().add("guesser", List.of(new Grant(Role.WRITER, pins)), ""));
        List<Map<String, String>> guesses = new ArrayList<>();
        Set<Object> answers = new HashSet<>();
        for (int pin = 1; pin <= 3; pin++) {
            String value = "{\"pin\":" + pin + "}";
            String put = JsonTree.text(Map.of("table", "pins", "key", "ada", "value", value));
            Answer inside = http.post("/api/v1/tx/" + begin(token) + "/put", put, token);
            answers.add(List.of(
                    field(http.post("/api/v1/put", put, token), "message"), inside.status(), field(inside, "message")));
            guesses.add(Map.of("table", "pins", "key", "guess" + pin, "value", value));
        }

        Answer refused = http.post("/api/v1/batch", JsonTree.text(Map.of("operations", guesses)), token);

        assertEquals(1, answers.size(), answers::toString);
        assertEquals("DUPLICATE_VALUE", field(refused, "reason"));
        assertNull(field(refused, "operations"));
        assertFalse(refused.body().contains("guess2") || refused.body().contains("ada"), refused::body);
    }

    @Test
    void onlyAuditorsAndTheAuthorSeeTheAuthorsName() throws IOException {
        TableName table = TableName.of("signed");
        Principal author = db.principals().add("ada", List.of(Grant.of(Role.READER), Grant.of(Role.WRITER)), "");
        String own = token(author);
        String reader = token(db.principals().add("rex", List.of(new Grant(Role.READER, table)), ""));
        http.post("/api/v1/put", "{\"table\":\"signed\",\"key\":\"k\",\"value\":\"{}\"}", own);

        for (String path : List.of("get/k?", "history/k?", "scan?authors=true&", "find?authors=true&")) {
            for (String token : List.of(own, reader, tokens.get(Kind.ADMIN))) {
                String body =
                        http.get("/api/v1/" + path + "table=signed", token).body();
                assertTrue(body.contains("\"author\":\"" + author.id() + "\""), body);
                assertEquals(!token.equals(reader), body.contains("\"author_name\":\"ada\""), body);
            }
        }
    }
}
