package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.http.fixtures.TrialServer;
import io.blockdb.service.LocalStore;
import io.blockdb.service.MemoryBudget;
import io.blockdb.testing.Workbooks;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The route for files, on a server with small limits. The tests of the command line cover how files are read. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
class ImportTest {
    private static final String STATEMENT = """
            Account;0815

            id;booked;text;amount
            1;02.03.2026;Büro;-1.200,00
            2;30.02.2026;Gas;-80,00
            3;05.03.2026;Salary;3.400,50
            Total;;;2.120,50
            """;
    private static final String TYPED =
            "&file=a.csv&key=id&type=amount=number,booked=date&decimal_comma=true&date_format=dd.MM.yyyy&skip_footer=auto";

    private TrialServer server;
    private BlockDb db;
    private String admin;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        server = new TrialServer(
                directory,
                Map.of(
                        "auth.enabled",
                        "true",
                        "limits.batch_operations",
                        "500",
                        "limits.value_size",
                        "1KB",
                        "limits.body_size",
                        "256KB"));
        db = server.node().database();
        admin = token("admin", Grant.of(Role.ADMIN));
    }

    @AfterAll
    void stop() throws IOException {
        server.close();
    }

    private String token(String name, Grant grant) throws IOException {
        String id = db.principals().add(name, List.of(grant), "").id();
        return "Authorization: Bearer "
                + db.principals().createToken(id, "", 0, "").text().reveal();
    }

    private static Answer send(int port, String header, String query, byte[] file) throws IOException {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes(("POST /api/v1/import?" + query + " HTTP/1.1\r\nHost: test\r\nConnection: close\r\n" + header
                        + "\r\nContent-Type: application/octet-stream\r\nContent-Length: " + file.length + "\r\n\r\n")
                .getBytes(UTF_8));
        request.writeBytes(file);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            request.writeTo(socket.getOutputStream());
            return RunningServer.read(socket.getInputStream());
        }
    }

    private Answer send(String query, String file) throws IOException {
        return send(server.port(), admin, query, file.getBytes(UTF_8));
    }

    private Answer get(String path) throws IOException {
        return RunningServer.at(server.port()).get("/api/v1/" + path, admin);
    }

    private void post(String path, String body) throws IOException {
        assertEquals(
                201,
                RunningServer.at(server.port())
                        .post("/api/v1/" + path, body, admin)
                        .status());
    }

    private static void counts(Answer answer, int imported, int existing, int failed) {
        assertEquals(200, answer.status(), answer::toString);
        String expected = "\"imported\":%d,\"existing\":%d,\"failed\":%d,".formatted(imported, existing, failed);
        assertTrue(answer.body().contains(expected), answer::body);
    }

    /** Expects a refusal that leaves the ledger as it is. */
    private void refused(String token, String query, byte[] file, int status, String why) throws IOException {
        String entries = get("tables").field("entries");
        Answer answer = send(server.port(), token, query, file);
        assertEquals(status, answer.status(), answer::toString);
        assertTrue(answer.body().contains(why), answer::body);
        assertEquals(entries, get("tables").field("entries"));
    }

    private void refused(String query, String file, int status, String why) throws IOException {
        refused(admin, query, file.getBytes(UTF_8), status, why);
    }

    private static String rows(int count) {
        return IntStream.range(0, count).mapToObj(i -> i + ",a\n").collect(Collectors.joining("", "id,text\n", ""));
    }

    private static byte[] gzip(byte[] bytes) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
            out.write(bytes);
        }
        return packed.toByteArray();
    }

    @Test
    void aDryRunSaysWhatTheImportDoes() throws IOException {
        Answer dry = send("table=bank&dry_run=true" + TYPED, STATEMENT);
        counts(dry, 2, 0, 1);
        assertEquals(";", dry.field("separator"));
        assertEquals("3", dry.field("header_line"));
        assertEquals(404, get("get/1?table=bank").status());
        refused("table=bank" + TYPED, STATEMENT, 400, "The first is line 5: column 'booked'");

        Answer written = send("table=bank&skip_failed=true" + TYPED, STATEMENT);
        assertEquals(dry.body().replace("\"dry_run\":true", "\"dry_run\":false"), written.body());
        String stored = get("get/1?table=bank").body();
        assertTrue(stored.contains("2026-03-02") && stored.contains("Büro") && stored.contains(":-1200.00}"), stored);
        assertTrue(stored.contains("\"author_name\":\"admin\""), stored);
        counts(send("table=bank&skip_failed=true" + TYPED, STATEMENT), 0, 2, 1);
    }

    @Test
    void aMistakeInTheLastBatchChangesNothing() throws IOException {
        String query = "table=late&format=csv&key=id";
        refused(query, rows(600) + "7,b\n", 400, "line 602: Key '7' already exists");
        refused(query, rows(600) + "x," + "b".repeat(2000) + "\n", 413, "line 602 has a key of 1 bytes");
        refused(query + "&skip_failed=true&type=id=number", rows(600) + "12.400,b\n", 400, "--decimal-comma");
        refused(admin, query, (rows(600) + "x,Büro\n").getBytes(ISO_8859_1), 400, "--encoding");
        counts(
                send(
                        server.port(),
                        admin,
                        query + "&encoding=windows-1252",
                        (rows(600) + "x,Büro\n").getBytes(ISO_8859_1)),
                601,
                0,
                0);

        post("tables", "{\"name\":\"users\",\"policy\":\"versioned\"}");
        post("indexes", "{\"table\":\"users\",\"name\":\"by_text\",\"fields\":\"text\",\"unique\":true}");
        refused("table=users&format=csv&key=id", rows(2), 400, "unique index");
    }

    @Test
    void unchangedRowsOfAVersionedTableCanBeSkipped() throws IOException {
        post("tables", "{\"name\":\"prices\",\"policy\":\"versioned\"}");
        counts(send("table=prices&format=csv&key=id", rows(3)), 3, 0, 0);
        counts(send("table=prices&format=csv&key=id&unchanged=skip", rows(4)), 1, 3, 0);
        counts(send("table=prices&format=csv&key=id", rows(4)), 4, 0, 0);
    }

    @Test
    @Tag("gate")
    void whatIsTooLargeIsLeftToTheCommandLine() throws IOException {
        String query = "table=large&file=a.csv.gz&key=id";
        refused(admin, query, gzip(new byte[300_000]), 413, "blockdb-cli import");
        refused(admin, query, gzip(gzip(rows(1).getBytes(UTF_8))), 400, "compressed twice");
        refused(query, "id," + "c".repeat(20_000) + "\n1,a\n", 413, "blockdb-cli import");
        refused(
                "table=large&format=csv&dry_run=true&columns=a&key_template=%7B%23line%7D",
                "1\n".repeat(100_001), 413, "100,000 rows");
        try (MemoryBudget.Account others = server.memory.forRequest()) {
            others.take(server.memory.max() - server.memory.taken() - (1 << 20), "other requests");
            refused(query, rows(1), 429, "repeat the request");
        }
        counts(send(server.port(), admin, query, gzip(rows(2).getBytes(UTF_8))), 2, 0, 0);
        Answer many = send(
                query + "&dry_run=true",
                rows(0) + "x,a,b\n".repeat(2) + rows(300).substring(8).replace(",a", ",\"a\"b"));
        assertEquals(100, many.body().split("\"fail\"", -1).length - 1, many::body);
    }

    @Test
    @Tag("gate")
    void aWorkbookNamesItsSheetsAndKeepsToTheLimits() throws IOException {
        String rows = Workbooks.row(Workbooks.text("id"))
                + Workbooks.row("<c t='s'><v>0</v></c>").repeat(300);
        byte[] file = Workbooks.of("<si><t>" + "x".repeat(30_000) + "</t></si>", List.of(), rows, " ".repeat(65 << 20));
        refused(admin, "table=book&key=id", file, 400, "\"sheets\":[\"S1\",\"S2\"]");
        refused(admin, "table=book&key=id&sheet=S1", file, 413, "has a sheet with more than 8");
        refused(admin, "table=book&key=id&sheet=S2", file, 413, "inflates to more than 64");
    }

    @Test
    void anImportThatHasBegunNeedsNoMoreMemory() throws Exception {
        post("tables", "{\"name\":\"tight\",\"policy\":\"versioned\"}");
        String failing = IntStream.range(0, 100)
                .mapToObj(i -> i + "," + "x".repeat(100) + "\n")
                .collect(Collectors.joining());
        await("earlier requests have ended", () -> server.memory.taken() == 0);
        try (MemoryBudget.Account others = server.memory.forRequest();
                TrialServer.Hold hold = server.holdNext(LocalStore.class)) {
            FutureTask<Answer> answer = new FutureTask<>(() ->
                    send("table=tight&format=csv&key=id&type=n=number&skip_failed=true", "id,n\nk,1\n" + failing));
            new Thread(answer).start();
            hold.reached().await();
            others.take(server.memory.max() - server.memory.taken(), "other requests");
            hold.over().countDown();
            counts(answer.get(), 1, 0, 100);
        }
    }

    @Test
    void theRightsOfEachLineAreCheckedFirst() throws IOException {
        String writer = token("writer", Grant.of(Role.WRITER, TableName.of("own")));
        String own = "{\"key\":\"a\",\"value\":\"secret\"}\n";
        refused(
                writer,
                "table=own",
                (own + own + "{\"table\":\"other\",\"key\":\"b\",\"value\":\"\"}\n").getBytes(UTF_8),
                403,
                "other");
        refused(
                writer,
                "table=own",
                (own + "{\"type\":\"table\",\"table\":\"own\",\"policy\":\"write-once\",\"erasable\":false}\n")
                        .getBytes(UTF_8),
                403,
                "admin");
        counts(send("table=own", own), 1, 0, 0);

        // A writer who may not read cannot tell a right guess from a wrong one.
        for (String query : List.of("table=own&dry_run=true", "table=own")) {
            Answer right = send(server.port(), writer, query, own.getBytes(UTF_8));
            Answer wrong = send(
                    server.port(),
                    writer,
                    query,
                    own.replace("secret", "sacred").getBytes(UTF_8));
            assertEquals(200, right.status(), right::toString);
            assertEquals(right.body(), wrong.body().replace("sacred", "secret"));
            assertFalse(wrong.body().contains("secret"), wrong::body);
        }
    }

    @Test
    @Tag("full")
    void aFileIsSpreadOverShards(@TempDir Path directory) throws Exception {
        try (ShardedServers cluster = new ShardedServers(directory, 3, Map.of())) {
            int port = cluster.member(0).port();
            String query = "table=t&format=csv&key=id";
            counts(send(port, "Accept: */*", query, rows(50).getBytes(UTF_8)), 50, 0, 0);
            counts(send(port, "Accept: */*", query + "&dry_run=true", rows(60).getBytes(UTF_8)), 10, 50, 0);
            counts(send(port, "Accept: */*", query, rows(60).getBytes(UTF_8)), 10, 50, 0);
            assertEquals(200, cluster.member(0).get("/api/v1/get/59?table=t").status());
        }
    }
}
