package io.blockdb.cli.entries;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.AsOf;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Diff;
import io.blockdb.client.Find;
import io.blockdb.client.Key;
import io.blockdb.client.Scan;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Options;
import io.blockdb.db.RecordChange;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.io.Environment;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What each role learns of the changes on a server, through the Java client and the command line. */
@Tag("gate")
class RemoteDiffTest {
    private static final TableName BOOKS = TableName.of("books");

    private final Map<Role, String> tokens = new EnumMap<>(Role.class);

    @TempDir
    Path temp;

    /** The writer has left, and its two entries have expired. Returns their height. */
    private long write() throws IOException {
        Environment real = Environment.system();
        long then = real.clock().micros() - 3_600_000_000L;
        try (BlockDb db = BlockDb.open(
                temp.resolve("db"),
                Options.defaults()
                        .withEnvironment(new Environment(real.fileSystem(), () -> then, real.randomness())))) {
            for (Role role : Role.values()) {
                String id = db.principals()
                        .add(role.name(), List.of(Grant.of(role)), "")
                        .id();
                tokens.put(
                        role, db.principals().createToken(id, "", 0, "").text().reveal());
            }
            db.createTable(BOOKS, TablePolicy.VERSIONED, false);
            WriteBatch batch =
                    new WriteBatch().author(db.principals().named("WRITER").id());
            Stream.of("a", "b")
                    .forEach(key -> batch.put(BOOKS, key.getBytes(UTF_8), "{\"n\":2}".getBytes(UTF_8), then + 1));
            long height = db.write(batch).height();
            db.principals().remove(batch.author(), "");
            return height;
        }
    }

    private CliHarness.Result run(Role role, String url, String line) {
        return new CliHarness(temp.resolve("unused"))
                .unset("BLOCKDB_DATA_DIR")
                .set("HOME", temp.toString())
                .set("BLOCKDB_TOKEN", tokens.get(role))
                .run(("--url " + url + " " + line).split(" ", -1));
    }

    @Test
    void aReaderGetsNoNamesAndAnAuditorNoValues() throws IOException {
        long height = write();
        try (Server server = Server.start(ServerConfig.of(Map.of(
                "database.data_dir",
                temp.resolve("db").toString(),
                "server.port",
                "0",
                "server.shutdown_timeout",
                "0s",
                "auth.enabled",
                "true")))) {
            String url = "http://127.0.0.1:" + server.port();
            String audited =
                    run(Role.AUDITOR, url, "diff -t books --author WRITER").out();
            assertTrue(audited.contains(" by WRITER (") && audited.contains("+(withheld)"), audited);
            assertTrue(run(Role.AUDITOR, url, "log --author WRITER").out().contains("+(withheld)"));
            assertTrue(run(Role.AUDITOR, url, "log --where n=2").err().contains("requires the role reader"));
            String read = run(Role.READER, url, "diff -t books").done();
            assertTrue(!read.contains("WRITER") && read.contains("+{\"n\":2}"), read);
            checkEmptyAnswers(url);
            checkRightsOfFilters(url);
            checkHiddenTable(url);
            assertEquals(
                    "No changes in table books\n",
                    run(Role.READER, url, "diff -t books --author READER").out());
            assertTrue(run(Role.ADMIN, url, "diff -t books --author WRITER --verified")
                    .err()
                    .contains("give the id"));
            assertEquals(
                    "2\n",
                    run(Role.READER, url, "scan -t books --count --since-expired --at " + height)
                            .done());

            try (BlockDbClient client = BlockDbClient.builder(url)
                    .token(() -> tokens.get(Role.READER))
                    .build()) {
                Diff diff = client.diff(
                        AsOf.height(height), AsOf.NOW, DiffQuery.of(BOOKS).limit(1));
                List<RecordChange.Kind> kinds = new ArrayList<>();
                diff.forEach(change -> kinds.add(change.kind()));
                assertEquals(List.of(RecordChange.Kind.EXPIRED, RecordChange.Kind.EXPIRED), kinds);
                assertEquals(new BigDecimal(4), diff.totals("n").sums().get(0).before());
                assertEquals(
                        2,
                        client.diff(null, AsOf.NOW, DiffQuery.of(BOOKS).where("n = 'x'"))
                                .totals("")
                                .gaps()
                                .get(0)
                                .unreadable());
                assertEquals(0, client.count(Scan.of("books").at(height)));
                assertEquals(2, client.count(Scan.of("books").withSinceExpired().at(height)));
                assertEquals(2, client.count(Find.in("books").withSinceExpired().at(height)));
                assertTrue(client.get(Key.of("books", "a"), AsOf.height(height).withSinceExpired())
                        .isPresent());
            }
        }
    }

    private void checkEmptyAnswers(String url) {
        Map.of("log", 1, "diff", 1, "diff --count", 1, "diff --keys-only", 1, "diff --verified", 2)
                .forEach((command, exit) -> {
                    String line = command + " -t books --author ";
                    CliHarness.Result hidden = run(Role.READER, url, line + "WRITER");
                    assertEquals(exit, Math.min(2, hidden.exit()), command + hidden.err());
                    assertTrue(hidden.err().contains("only auditors and admins can look up"), hidden.err());
                    // The answer must not tell a reader which names exist.
                    assertEquals(
                            hidden.err().replace("WRITER", "ann"),
                            run(Role.READER, url, line + "ann").err());
                    assertEquals(0, run(Role.READER, url, line + "/ann").exit(), command);
                    assertEquals(0, run(Role.ADMIN, url, line + "ann").exit(), command);
                });
    }

    private void checkHiddenTable(String url) {
        String evidence = "evidence --from 0 --output " + temp.resolve("e.html") + " -t ";
        assertTrue(run(Role.ADMIN, url, evidence + "boks").err().contains("there is no table 'boks'"));
        assertEquals(0, run(Role.ADMIN, url, "auth revoke READER --role reader").exit());
        String refusal = run(Role.READER, url, evidence + "books").err();
        assertTrue(refusal.contains("role"), refusal);
        assertEquals(0, run(Role.ADMIN, url, "auth grant READER --role reader").exit());
    }

    private void checkRightsOfFilters(String url) {
        for (String command : List.of("log", "log -t books", "diff -t books --count")) {
            assertTrue(
                    run(Role.AUDITOR, url, command + " --changed-field n").err().contains("requires the role reader"),
                    command);
        }
        assertTrue(run(Role.AUDITOR, url, "log --scope admin").out().contains("Removed the principal WRITER ("));
        assertTrue(run(Role.READER, url, "log --scope admin").err().contains("requires the role auditor"));
        CliHarness.Result narrowed = run(Role.READER, url, "log --scope all");
        assertEquals(run(Role.READER, url, "log").out(), narrowed.out());
        assertTrue(narrowed.err().contains("rights and rules were not searched"), narrowed.err());
    }
}
