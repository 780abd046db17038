package io.blockdb.server.http.routes;

import static io.blockdb.server.http.routes.IngestTest.assertCounts;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.http.fixtures.TrialServer;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ingest applies Debezium's events to an erasable, versioned table. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
class DebeziumTest {
    private static final TableName SEEN = TableName.of("seen");
    private static final String QUERY = "?key=id&debezium=seen";

    private TrialServer server;
    private BlockDb db;
    private String admin;
    private String sender;
    private TableName table;
    private int names;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        server = new TrialServer(directory, Map.of("auth.enabled", "true", "limits.batch_operations", "6"));
        db = server.node().database();
        admin = token(db, List.of(Grant.of(Role.ADMIN)));
    }

    @BeforeEach
    void nextTable() throws IOException {
        table = TableName.of("t" + names++);
        db.createTable(table, TablePolicy.VERSIONED, true);
        sender = token(db, grants());
    }

    @AfterAll
    void stop() throws IOException {
        server.close();
    }

    private List<Grant> grants() {
        return List.of(
                new Grant(Role.READER, table),
                new Grant(Role.WRITER, table),
                new Grant(Role.READER, SEEN),
                new Grant(Role.WRITER, SEEN));
    }

    private String token(BlockDb of, List<Grant> grants) throws IOException {
        String id = of.principals().add("p" + names++, grants, "").id();
        return "Authorization: Bearer "
                + of.principals().createToken(id, "", 0, "").text().reveal();
    }

    private static String row(int id, Object amount) {
        return "{\"id\":" + id + ", \"amount\":" + amount + "}";
    }

    private static String event(char operation, int lsn, String row) {
        return "{\"before\":%s,\"after\": %s ,\"source\":{\"table\":\"bills\",\"lsn\":%d},\"op\":\"%c\",\"ts_ns\":%d}\n"
                .formatted(
                        operation == 'd' ? row : null,
                        operation == 'd' ? null : row,
                        lsn,
                        operation,
                        System.nanoTime());
    }

    private Answer send(String target, String body, String token) throws IOException {
        return RunningServer.at(server.port()).post("/api/v1/ingest/" + target, body, token);
    }

    private Answer send(String body) throws IOException {
        return send(table + QUERY, body, sender);
    }

    private List<String> history(String key) throws IOException {
        return db.history(table, key.getBytes(UTF_8)).stream()
                .sorted(Comparator.comparingLong(Revision::sequence))
                .map(entry -> entry.value() == null ? entry.state().name() : new String(entry.value(), UTF_8))
                .toList();
    }

    @Test
    void repeatedEventsAddNothing() throws IOException {
        String exact = row(1, "12345678901234567890.10");
        String events = event('c', 1, row(1, 1)) + event('u', 2, exact) + event('d', 3, exact);
        assertCounts("written 3, existing 3, tombstones 2", send(events + "null\n{\"ts_ms\":1}\n" + events));
        long before = db.snapshot().sequence();
        assertCounts("tombstones 1", send("{\"op\":\"m\",\"message\":{\"prefix\":\"p\"}}"));
        assertCounts("existing 1", send(event('u', 2, exact)));
        assertEquals(before, db.snapshot().sequence());

        assertCounts(
                "written 1",
                send("{\"schema\":{},\"payload\":" + event('c', 4, row(1, 4)).strip() + "}"));
        assertCounts("existing 3", send(events));
        assertEquals(List.of(row(1, 1), exact, "DELETED", row(1, 4)), history("1"));
    }

    @Test
    void anEventThatChangedNothingIsRememberedToo() throws IOException {
        send(event('r', 10, row(1, 1)));
        String idle = event('r', 20, row(1, 1)) + event('d', 21, row(2, 1));
        assertCounts("existing 2", send(idle));
        // The update's transaction was open during both snapshots.
        assertCounts("written 2", send(event('u', 5, row(1, 2)) + event('c', 22, row(2, 2))));
        assertCounts("written 1, existing 2", send(idle + event('r', 30, row(1, 3))));
        assertEquals(List.of(row(1, 1), row(1, 2), row(1, 3)), history("1"));
        assertEquals(List.of(row(2, 2)), history("2"));
    }

    @Test
    void anErasedRowDoesNotComeBackAndCanBeDeleted() throws IOException {
        eraseAndRepeat(server.port(), admin);
        assertEquals(List.of("ERASED", "DELETED"), history("9"));
    }

    private void eraseAndRepeat(int port, String token) throws IOException {
        RunningServer at = RunningServer.at(port);
        String path = "/api/v1/ingest/" + table + QUERY;
        String insert = event('c', 1, row(9, 1));
        assertCounts("written 1", at.post(path, insert, sender));
        String erase = JsonTree.text(Map.of("table", table.toString(), "key", "9", "reason", "asked"));
        assertEquals(200, at.post("/api/v1/erase", erase, token).status());
        assertCounts(
                "written 1, existing 1, erased 1",
                at.post(path, insert + event('r', 2, row(9, 1)) + event('d', 3, row(9, 1)), sender));
    }

    @Test
    void theKeyCanNameTheSourceTable() throws IOException {
        String event = event('r', 1, row(1, 1));
        String target = table + "?key=%7Bsource.table%7D/%7Bid%7D&debezium=seen";
        assertCounts("written 2", send(target, event + event.replace("bills", "orders"), sender));
        assertEquals(List.of(row(1, 1)), history("orders/1"));
    }

    /** The parser reads a long text in pieces of 4,000 characters. Each field comes to lie on such a border. */
    @Test
    @Tag("gate")
    void longRowsStayWhole() throws IOException {
        List<String> rows = IntStream.range(35_880, 35_970)
                .mapToObj(length -> row(length, '"' + "x".repeat(length) + '"'))
                .toList();
        assertCounts(
                "written 90",
                send(String.join(
                        "", rows.stream().map(row -> event('c', 1, row)).toList())));
        for (int i = 0; i < rows.size(); i++) {
            assertEquals(List.of(rows.get(i)), history(Integer.toString(35_880 + i)));
        }
    }

    @Test
    void aBadRequestChangesNothing() throws IOException {
        String good = event('c', 1, row(1, 1));
        assertRefused(
                400, "line 2: field 'op': PostgreSQL has truncated a table", () -> send(good + event('t', 2, null)));
        assertRefused(400, "field 'before'", () -> send(good + event('d', 2, null)));
        assertRefused(400, "field 'id' is missing", () -> send(good + event('c', 2, "{ }")));
        assertRefused(400, "field 'lsn'", () -> send(good.replace("lsn", "pos")));
        assertRefused(400, "remove refused", () -> send(table + QUERY + "&refused=r", good, admin));
        assertRefused(400, "another table", () -> send(SEEN + QUERY, good, admin));
        assertRefused(409, "NOT_VERSIONED", () -> send("missing" + QUERY, good, admin));
        assertRefused(409, "NOT_VERSIONED", () -> send("default" + QUERY, good, admin));
        for (Grant missing : grants()) {
            String token = token(
                    db,
                    grants().stream().filter(grant -> !grant.equals(missing)).toList());
            assertRefused(403, "may not", () -> send(table + QUERY, good, token));
        }
    }

    private void assertRefused(int status, String message, Task<Answer> request) throws IOException {
        IngestTest.assertRefused(db, status, message, request);
    }

    @Test
    void racingSendersApplyEachEventOnce() throws IOException {
        race(List.of(server.port(), server.port(), server.port()));
    }

    @Test
    @Tag("full")
    void everyMemberOfAClusterWithShardsAppliesEvents(@TempDir Path directory) throws Exception {
        String root;
        try (BlockDb first = BlockDb.open(directory.resolve("node0"), Options.defaults())) {
            root = token(first, List.of(Grant.of(Role.ADMIN)));
            sender = token(first, grants());
        }
        try (ShardedServers cluster = new ShardedServers(directory, 3, Map.of("auth.enabled", "true"))) {
            cluster.growTo(4, root);
            String create = JsonTree.text(Map.of("name", table.toString(), "policy", "versioned", "erasable", true));
            assertEquals(
                    201, cluster.member(0).post("/api/v1/tables", create, root).status());
            race(IntStream.range(0, 4).mapToObj(i -> cluster.member(i).port()).toList());
            eraseAndRepeat(cluster.member(3).port(), root);
        }
    }

    /** Sends the same events to each port, and repeats them after 5xx as a sender does. */
    private void race(List<Integer> ports) throws IOException {
        StringBuilder events = new StringBuilder();
        for (int i = 0; i < 25; i++) {
            events.append(event("rudcu".charAt(i / 5), i, row(i % 5, i / 5)));
        }
        List<CompletableFuture<Answer>> answers = new ArrayList<>();
        for (int port : ports) {
            answers.add(Task.later(task -> new Thread(task).start(), () -> {
                Answer answer;
                int attempts = 0;
                do {
                    answer = RunningServer.at(port).post("/api/v1/ingest/" + table + QUERY, events.toString(), sender);
                } while (answer.status() > 500 && ++attempts < 20);
                return answer;
            }));
        }
        answers.forEach(answer -> assertEquals(200, answer.join().status(), answer.join()::toString));
        for (int id = 0; id < 5; id++) {
            String history = RunningServer.at(ports.get(0))
                    .get("/api/v1/history/" + id + "?table=" + table, sender)
                    .body();
            List<String> amounts = Pattern.compile("amount\\W+(\\d)")
                    .matcher(history)
                    .results()
                    .map(match -> match.group(1))
                    .toList();
            assertEquals(List.of("0", "1", "3", "4"), amounts, history);
            assertTrue(history.contains("delete"), history);
        }
    }
}
