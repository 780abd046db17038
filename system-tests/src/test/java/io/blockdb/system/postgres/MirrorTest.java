package io.blockdb.system.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.WriteBatch;
import io.blockdb.io.Environment;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code mirror} between a server and a real PostgreSQL. Each test has its own ledger. */
@Timeout(300)
@Tag("gate")
class MirrorTest {

    private static PostgresProcess postgres;
    private static Connection sql;

    @TempDir
    private Path temp;

    private Server server;
    private BlockDbClient client;
    private CliHarness cli;

    @BeforeAll
    static void startPostgres() throws Exception {
        postgres = new PostgresProcess();
        sql = postgres.connect();
    }

    @AfterAll
    static void stopPostgres() throws Exception {
        if (postgres != null) {
            sql.close();
            postgres.close();
        }
    }

    @BeforeEach
    void begin() throws Exception {
        query("DROP SCHEMA IF EXISTS blockdb CASCADE; SET search_path = blockdb");
        serve("db", Map.of());
        create("t");
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private void serve(String folder, Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(Map.of(
                "database.data_dir",
                temp.resolve(folder).toString(),
                "server.port",
                "0",
                "server.shutdown_timeout",
                "0s"));
        settings.putAll(more);
        server = Server.start(ServerConfig.of(settings));
        String url = "http://127.0.0.1:" + server.port();
        client = BlockDbClient.builder(url).build();
        cli = new CliHarness(temp).unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", url);
    }

    private void create(String table) {
        says(0, "", cli.run("table", "create", table, "--policy", "versioned", "--erasable"));
    }

    private long put(String key, String value) {
        return client.put(Key.of("t", key), value).sequence();
    }

    private static String query(String text) throws SQLException {
        return PostgresProcess.query(sql, text);
    }

    private CliHarness.Result mirror(String... more) {
        return cli.run(Stream.concat(Stream.of("mirror", "--to", postgres.url(), "-t", "t"), Stream.of(more))
                .toArray(String[]::new));
    }

    private static void says(int exit, String part, CliHarness.Result result) {
        String all = result.out() + result.err();
        assertEquals(exit, result.exit(), all);
        assertTrue(all.contains(part), () -> "expected " + part + " in " + all);
    }

    @Test
    void viewsShowThePresentThePastErasuresAndExpiry() throws Exception {
        put("a", "{\"total\":0.10,\"paid\":true,\"city\":\"Bern\",\"lines\":[1]}");
        long secret = put("b", "{\"total\":12345678901234567890.20}");
        put("gone", "{}");
        says(0, "Copied 3 entries", mirror("--once"));
        assertEquals("12345678901234567890.30", query("SELECT sum(total) FROM t"));
        List<String> types = new ArrayList<>();
        try (ResultSet columns = sql.getMetaData().getColumns(null, "blockdb", "t", "%")) {
            while (columns.next()) {
                types.add(columns.getString("COLUMN_NAME") + " " + columns.getString("TYPE_NAME"));
            }
        }
        assertEquals(
                List.of("total numeric", "paid bool", "city text", "lines jsonb"), types.subList(10, types.size()));
        String then = query("SELECT max(_time) FROM t");
        query("CREATE VIEW mine AS SELECT * FROM t; CREATE VIEW earlier AS SELECT * FROM t_at('" + then + "')");

        // The clock stands still for this batch, because an entry that expires before its commit is refused.
        stop();
        Environment real = Environment.system();
        long now = real.clock().micros();
        Environment still = new Environment(real.fileSystem(), () -> now, real.randomness());
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults().withEnvironment(still))) {
            TableName table = TableName.of("t");
            db.write(new WriteBatch()
                    .put(table, "a".getBytes(UTF_8), "{\"total\":\"none\"}".getBytes(UTF_8))
                    .delete(table, "gone".getBytes(UTF_8))
                    .put(table, "brief".getBytes(UTF_8), new byte[0], db.expiryAfter(Duration.ofSeconds(1))));
        }
        serve("db", Map.of());
        long erasure = client.erase(Key.of("t", "b"), secret, "asked");
        CliHarness.Result behind = mirror("--check");
        says(1, "it lacks 3 entries", behind);
        says(1, "except for 1 erased value: 2 entries", behind);
        says(1, "it lacks 1 erasure", behind);
        says(1, "Not checked: 1 value of table 't' that the ledger has erased", behind);
        says(0, "in the column \"total_text\"", mirror("--once"));

        says(0, "✓ The copy matches the ledger: 6 entries", mirror("--check"));
        assertEquals("null|none", query("SELECT total, total_text FROM t_at(now()) WHERE _key = 'a'"));
        assertEquals("null|null|" + erasure, query("SELECT _value, _bytes, _erasure FROM t WHERE _key = 'b'"));
        assertEquals("a|0.10\nb|null\ngone|null", query("SELECT _key, total FROM earlier ORDER BY 1"));
        assertEquals("a\nb\nbrief", query("SELECT _key FROM t_at((SELECT max(_time) FROM t_history)) ORDER BY 1"));
        query("SELECT pg_sleep_until(max(_expires)) FROM t_history");
        assertEquals("a\nb", query("SELECT _key FROM mine ORDER BY 1"));
        assertEquals("a\nb", query("SELECT _key FROM t_at(now()) ORDER BY 1"));
    }

    @Test
    @Tag("full")
    void anyNameKeyAndValueArrives() throws Exception {
        String odd = "x\"; '?%s{fn}\\$$" + "é".repeat(60);
        create(odd);
        create(odd + "2");
        client.put(
                Key.of(odd, "k"), "{\"a'\\\"?\\\\%s\":1,\"\":2,\"_key\":3,\"ctid\":4,\"" + "😀".repeat(20) + "\":5}");
        List<String> json = List.of(
                "{\"n\":1,\"\\u0000\":\"a\\u0000\\ud800😀\"}",
                "{\"n\":1,\"big\":1e999999}",
                "{\"n\":9,\"n\":1}",
                "{\"big\":" + "9".repeat(200_000) + "}",
                "[1e-999]",
                "null",
                "7",
                IntStream.range(0, 300)
                        .mapToObj(i -> "\"f" + i + "\":" + i)
                        .collect(Collectors.joining(",", "{", "}")));
        List<String> other = List.of("", "text", "{} {}", "{\"n\":1", "\0", "[".repeat(50_000) + "]".repeat(50_000));
        Stream.concat(json.stream(), other.stream())
                .forEach(value -> put("k" + value.length() + value.hashCode(), value));
        byte[] longest = new byte[Key.LENGTH_MAX];
        Seed.random().nextBytes(longest);
        Batch keys = new Batch();
        for (byte[] key : List.of(new byte[] {0}, "\\x00".getBytes(UTF_8), longest, Arrays.copyOf(longest, 63_999))) {
            keys.put(new Key("t", key), new byte[] {-1, 0});
        }
        client.write(keys);

        says(0, "the limit is 200 columns", mirror("-t", odd, "-t", odd + "2", "--once"));

        assertEquals(
                "18|8|3|1e999999|299",
                query("SELECT count(_bytes), count(_value), sum(n), min(big), max(_value ->> 'f299') FROM t"));
        assertEquals("a��😀", query("SELECT max(\"�\") FROM t"));
        assertEquals("\\xff00", query("SELECT _bytes FROM t WHERE _key = '\\x00'"));
        says(0, "19 entries", mirror("-t", odd, "-t", odd + "2", "--check"));
    }

    @Test
    @Tag("full")
    void theCheckFindsEveryTampering() throws Exception {
        put("a", "{\"n\":1.0}");
        Map<String, String> findings = new LinkedHashMap<>();
        for (String change : List.of(
                "_key = 'b'",
                "_time = _time + '1 us'",
                "_author = ''",
                "_expires = now()",
                "_deleted = true",
                "_erasure = 99",
                "_value = '{\"n\":1.00}'",
                "_bytes = ''")) {
            findings.put("UPDATE _t_entries SET " + change, "changed: table 't', key 'a'");
        }
        findings.put("UPDATE _t_entries SET _sequence = 99", "added: table 't', key 'a', sequence 99");
        findings.put("UPDATE _t_entries SET _ledger = ''", "removed: table 't', key 'a'");
        findings.put(
                "ALTER TABLE _t_entries DROP CONSTRAINT _t_entries_pkey; INSERT INTO _t_entries TABLE _t_entries",
                "repeated:");
        findings.put("ALTER TABLE _t_entries ENABLE ROW LEVEL SECURITY", "changed: table \"");
        findings.put("CREATE TABLE child () INHERITS (_t_entries)", "changed: table \"");
        findings.put("CREATE OR REPLACE VIEW t AS TABLE t_history", "changed: view");
        findings.put("ALTER VIEW t_history RENAME n TO m", "changed: view");
        findings.put("DROP VIEW t_history CASCADE", "removed: view");
        findings.put("DROP TABLE _t_entries CASCADE", "removed: table \"");
        findings.put(
                "CREATE OR REPLACE FUNCTION t_at(timestamptz) RETURNS SETOF t_history LANGUAGE sql STABLE AS 'TABLE t'",
                "changed: function");
        findings.put("CREATE FUNCTION t_at(text) RETURNS SETOF t LANGUAGE sql AS 'TABLE t'", "changed: function");
        findings.put("UPDATE _tables SET types = '{text}'", "the numeric column of the field 'n'");
        findings.put("DELETE FROM _mirror", "has no copy");
        for (Map.Entry<String, String> finding : findings.entrySet()) {
            says(0, "Copied 1 entry", mirror("--once"));
            query(finding.getKey());
            says(1, finding.getValue(), mirror("--check"));
            query("DROP SCHEMA blockdb CASCADE");
        }
    }

    /** Lets the mirror itself build views for a false list of columns, so that only the ledger can show the lie. */
    private void forgeColumns(String fields, String types) throws SQLException {
        query("DROP TABLE _t_entries CASCADE; UPDATE _tables SET fields = " + fields + ", types = " + types);
        says(0, "Copied", mirror("--once", "--rebuild"));
    }

    @Test
    @Tag("full")
    void theLedgerDecidesWhichColumnHasTheNameOfAField() throws Exception {
        long first = put("a", "{\"n\":1}");
        put("b", "{\"n\":\"one\"}");
        says(0, "Copied 2", mirror("--once"));
        forgeColumns("'{n,n,n}'", "'{boolean,numeric,text}'");
        says(1, "displaced: table 't', the numeric column of the field 'n': \"n\" shows", mirror("--check"));
        forgeColumns("'{n,n}'", "'{text,numeric}'");
        says(1, "mirror into another --schema", mirror("--check"));
        forgeColumns("'{n,n_text,n}'", "'{numeric,text,text}'");
        says(1, "the text column of the field 'n': \"n_text\" shows", mirror("--check"));
        forgeColumns("ARRAY(SELECT 'f' || generate_series(1, 200))", "array_fill('text'::text, '{200}')");
        says(1, "other columns have taken all places", mirror("--check"));
        forgeColumns("'{n,n}'", "'{numeric,text}'");
        says(0, "✓ The copy matches", mirror("--check"));

        client.erase(Key.of("t", "a"), first, "asked");
        says(0, "Copied", mirror("--once"));
        CliHarness.Result honest = mirror("--check");
        says(0, "Not checked: whether an erased value has displaced table 't', the text column", honest);
        assertTrue(honest.out().startsWith("The copy matches the ledger, except for 1 column"), honest.out());
    }

    @Test
    @Tag("full")
    void aDamagedCopyIsRefusedWithAdviceThatWorks() throws Exception {
        put("a", "{\"n\":1}");
        says(0, "Copied 1", mirror("--once"));
        query("DELETE FROM _mirror; UPDATE _t_entries SET _ledger = 'another'");
        says(3, "position in _mirror was removed: --rebuild", mirror("--once"));
        says(0, "Copied 1", mirror("--once", "--rebuild"));

        query("DROP TABLE _mirror");
        says(3, "position in _mirror was removed: --rebuild", mirror("--once"));
        says(0, "Copied 1", mirror("--once", "--rebuild"));

        query("DROP TABLE _t_entries CASCADE");
        says(3, "try --rebuild", mirror("--once"));
        says(0, "Copied 1", mirror("--once", "--rebuild"));

        query("ALTER VIEW t RENAME n TO m");
        says(1, "Undo the changed definitions", mirror("--check"));
        says(3, "undo that, or mirror into another --schema", mirror("--once", "--rebuild"));
        query("ALTER VIEW t RENAME m TO n");
        says(0, "✓ The copy matches the ledger: 1 entry", mirror("--check"));
    }

    @Test
    @Tag("full")
    void aReportDelaysNewColumnsButNoRows() throws Exception {
        says(0, "Copied 0", mirror("--once"));
        put("a", "{\"n\":1}");
        query("BEGIN; TABLE t");
        CliHarness.Result during = mirror("--once");
        query("COMMIT");
        says(0, "gets its new columns later", during);
        says(1, "incomplete. The copy matches the ledger, except for 1 column", mirror("--check"));
        says(0, "Copied 0", mirror("--once"));
        assertEquals("1", query("SELECT n FROM t"));
    }

    @Test
    @Tag("full")
    void anotherOrRestoredLedgerIsRefusedUntilARebuild() throws Exception {
        stop();
        Directories.copy(temp.resolve("db"), temp.resolve("restored"));
        serve("db", Map.of());
        put("lost", "{\"n\":1}");
        says(0, "Copied 1", mirror("--once"));
        query("CREATE VIEW mine AS SELECT _key, n FROM t");
        for (String folder : List.of("restored", "other")) {
            stop();
            serve(folder, Map.of());
            put("new", "{\"n\":2}");
            says(3, "another ledger, or was restored", mirror("--once"));
            says(3, "another ledger, or was restored", mirror("--check"));
            assertEquals("lost|1", query("TABLE mine"));
        }
        says(0, "Copied 1", mirror("--once", "--rebuild"));
        assertEquals("new|2", query("TABLE mine"));
    }

    @Test
    void anErasureNamesWhatPostgresKeeps() throws Exception {
        long secret = put("secret", "{\"n\":1}");
        says(0, "Copied 1", mirror("--once"));
        client.erase(Key.of("t", "secret"), secret, "asked");
        says(0, "but PostgreSQL may keep its bytes. 'VACUUM FULL ", mirror("--once"));
    }

    @Test
    void aRebuildDoesNotRefillWhatARestoreHasBroughtBack() throws Exception {
        long secret = put("secret", "{\"n\":1}");
        stop();
        Directories.copy(temp.resolve("db"), temp.resolve("restored"));
        serve("db", Map.of());
        long lost = put("reused", "{\"n\":2}");
        client.erase(Key.of("t", "secret"), secret, "asked");
        client.erase(Key.of("t", "reused"), lost, "asked");
        says(0, "Copied 2", mirror("--once"));
        // The marks outlast a rebuild that does not come to their rows.
        stop();
        serve("other", Map.of());
        create("t");
        says(0, "Copied 0", mirror("--once", "--rebuild"));
        stop();
        serve("restored", Map.of());
        assertEquals(lost, put("reused", "{\"n\":3}"));
        for (int round = 0; round < 2; round++) {
            says(0, "They stay out of the copy", mirror("--once", "--rebuild"));
            assertEquals("reused|3|f\nsecret|null|t", query("SELECT _key, n, _bytes IS NULL FROM t ORDER BY 1"));
        }
        says(1, "erased only in the copy: table 't', key 'secret'", mirror("--check"));
        client.erase(Key.of("t", "secret"), secret, "again");
        says(0, "Copied 0", mirror("--once"));
        says(0, "✓", mirror("--check"));
    }

    @Test
    void falseMarksOfErasureEndWithTheirRows() throws Exception {
        Batch batch = new Batch();
        IntStream.range(0, 2_500).forEach(i -> batch.put(Key.of("t", "k" + i), "1"));
        client.write(batch);
        says(0, "Copied", mirror("--once"));
        query("UPDATE _t_entries SET _erasure = 9, _value = NULL, _bytes = NULL WHERE _key <> 'k7'");
        says(0, "Copied", mirror("--once", "--rebuild"));
        assertEquals("k7", query("SELECT _key FROM t WHERE _bytes IS NOT NULL"));
        says(1, "delete its row from the copy, and run --rebuild", mirror("--check"));
        query("DELETE FROM _t_entries WHERE _erasure = 9");
        says(0, "Copied", mirror("--once", "--rebuild"));
        says(0, "✓", mirror("--check"));
    }

    @Test
    @Tag("full")
    void shardsAndALaterTable() throws Exception {
        stop();
        serve("shards", Map.of("server.port", Integer.toString(Ports.reserveForMember()), "cluster.shards", "3"));
        create("t");
        Batch batch = new Batch();
        IntStream.range(0, 30)
                .forEach(i -> batch.put(Key.of("t", "k" + i), "{\"n\":1}").put(Key.of("u", "k" + i), "{\"n\":2}"));
        client.write(batch);
        says(0, "Copied 30", mirror("--once"));
        for (String row :
                query("SELECT DISTINCT ON (_ledger) _key, _sequence FROM t").split("\n")) {
            client.erase(Key.of("t", row.split("\\|")[0]), Long.parseLong(row.split("\\|")[1]), "asked");
        }
        says(1, "Not checked: 3 values", mirror("--check"));
        says(0, "Copied 30", mirror("--once", "-t", "u"));
        assertEquals("27|60", query("SELECT sum(t.n), sum(u.n) FROM t JOIN u USING (_key)"));
        says(0, "ledger: 60 entries", mirror("--check", "-t", "u"));
        says(2, "name each with --table", mirror("--once"));
        query("DELETE FROM _tables WHERE name = 'u'");
        says(0, "Not checked: table 'u'", mirror("--check"));
        says(0, "The copy of the named tables", mirror("--check"));
    }

    @Test
    @Tag("full")
    void itNeedsAReaderWhoIsAnAuditor() throws Exception {
        stop();
        List<String> tokens = new ArrayList<>();
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults())) {
            Grant reader = new Grant(Role.READER, TableName.of("t"));
            Grant auditor = Grant.of(Role.AUDITOR);
            for (List<Grant> grants : List.of(
                    List.of(reader, auditor), List.of(reader), List.of(auditor), List.of(Grant.of(Role.ADMIN)))) {
                String id = db.principals().add("p" + tokens.size(), grants, "").id();
                tokens.add(db.principals().createToken(id, "", 0, "").text().reveal());
            }
            db.write(new WriteBatch().author("ann").put(TableName.of("t"), new byte[] {'a'}, new byte[] {'1'}));
        }
        serve("db", Map.of("auth.enabled", "true"));
        cli.set("BLOCKDB_TOKEN", tokens.get(0));
        says(0, "Copied 1", mirror("--once"));
        cli.set("BLOCKDB_TOKEN", tokens.get(1));
        says(1, "auditor to learn of erasures", mirror("--once", "--rebuild"));
        cli.set("BLOCKDB_TOKEN", tokens.get(2));
        says(1, "read", mirror("--once", "--rebuild"));
        assertEquals("ann|1", query("SELECT _author, _value FROM t"));
    }

    @Test
    void mistakesChangeNothingAndShowNoPassword() throws Exception {
        String host = "127.0.0.1:" + postgres.port();
        for (String url : List.of(
                "postgresql://ann:secret@" + host + "/postgres",
                "jdbc:postgresql://" + host + "/postgres?user=ann&password=secret",
                "postgresql://ann:secret%zz@" + host,
                "postgresql://ann:a/secret@" + host,
                "mysql://ann:secret@" + host)) {
            CliHarness.Result result = cli.run("mirror", "--to", url, "-t", "t", "--debug");
            assertTrue(result.exit() > 1 && !result.err().contains("secret"), result.err());
            assertTrue(
                    result.err().contains(url.contains("/postgres") ? "authentication failed" : "--to: expected"),
                    result.err());
        }
        says(2, "has no table 'tt'", mirror("-t", "tt"));
        says(2, "two tables need the view", mirror("-t", "t_history"));
        says(2, "belongs to BlockDB", mirror("-t", "_keys"));
        query("CREATE SCHEMA blockdb; CREATE VIEW t AS SELECT 1");
        says(3, "already exists", mirror());
        assertEquals("null", query("SELECT to_regclass('_mirror')"));
    }

    @Test
    @Tag("full")
    void theCheckAcceptsEitherOrderOfColumnTypesFromDifferentShards() throws Exception {
        stop();
        serve("shards", Map.of("server.port", Integer.toString(Ports.reserveForMember()), "cluster.shards", "3"));
        create("t");
        IntStream.range(0, 30).forEach(i -> put("k" + i, "{}"));
        says(0, "Copied 30", mirror("--once"));
        String[] keys = query("SELECT DISTINCT ON (_ledger) _key FROM t").split("\n", -1);
        put(keys[0], "{\"n\":1}");
        put(keys[1], "{\"n\":\"one\"}");
        for (String types : List.of("'{numeric,text}'", "'{text,numeric}'")) {
            forgeColumns("'{n,n}'", types);
            says(0, "✓ The copy matches", mirror("--check"));
        }
        forgeColumns("'{n,n}'", "'{boolean,text}'");
        says(1, "displaced", mirror("--check"));
    }
}
