package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.Scan;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.system.fixtures.PostgresProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real PostgreSQL for the class, and for each test an empty schema and a server in this process. */
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FollowFixture {

    static final String SLOT = "blockdb_postgres";

    /** Begins the author of an entry that the follower has made itself. */
    static final String OWN = "/the follower#";

    /** A text that PostgreSQL cannot compress, and so stores outside of its row. */
    static final String LONG = "(SELECT string_agg(md5(i::text), '') FROM generate_series(1, 300) i)";

    PostgresProcess postgres;
    Connection sql;
    Path temp;
    BlockDbClient client;
    CliHarness cli;
    private Server server;

    @BeforeAll
    void startPostgres() throws Exception {
        postgres = new PostgresProcess();
    }

    @AfterAll
    void stopPostgres() throws IOException {
        if (postgres != null) {
            postgres.close();
        }
    }

    @BeforeEach
    void begin(@TempDir Path folder) throws Exception {
        temp = folder;
        reconnect();
        query("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')");
        serve("db", Map.of());
    }

    @AfterEach
    void end() throws Exception {
        stopServer();
        awaitIdleSlots();
        query("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
        query("DROP SCHEMA IF EXISTS " + SLOT + " CASCADE");
        query("DROP PUBLICATION IF EXISTS " + SLOT + "; DROP SCHEMA public CASCADE; CREATE SCHEMA public");
        sql.close();
    }

    void reconnect() throws SQLException {
        if (sql != null) {
            sql.close();
        }
        sql = postgres.connect();
    }

    void serve(String folder, Map<String, String> more) throws IOException {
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

    void stopServer() throws IOException {
        client.close();
        server.close();
    }

    void awaitIdleSlots() throws Exception {
        postgres.await("NOT EXISTS (SELECT FROM pg_replication_slots WHERE active)");
    }

    String query(String text) throws SQLException {
        return PostgresProcess.query(sql, text);
    }

    int version() throws SQLException {
        return sql.getMetaData().getDatabaseMajorVersion();
    }

    CliHarness.Result follow(String options) {
        return cli.run(("follow " + postgres.url() + " " + options).split(" "));
    }

    /** Follows once, and compares the tables with {@code to_jsonb}. */
    void sync(String... tables) throws SQLException {
        says(0, "Recorded", follow("--once -t " + String.join(" -t ", tables)));
        for (String table : tables) {
            assertEquals("", differences(sql, client, table.contains(".") ? table : "public." + table));
        }
    }

    /** The rows that only one side has, compared as text so that every digit counts. */
    static String differences(Connection sql, BlockDbClient client, String table) throws SQLException {
        return PostgresProcess.query(
                sql, """
                SELECT left(row, 2000), sum(side) FROM (
                    SELECT to_jsonb(r)::text AS row, 1 AS side FROM %s r
                    UNION ALL SELECT jsonb_array_elements($json$%s$json$)::text, -1) sides
                GROUP BY row HAVING sum(side) <> 0 LIMIT 6""".formatted(table, records(client, table).values()));
    }

    static Map<String, String> records(BlockDbClient client, String table) {
        Map<String, String> records = new LinkedHashMap<>();
        client.scan(Scan.of(table))
                .forEach(each -> records.put(each.key().text(), each.value() == null ? "ERASED" : each.text()));
        return records;
    }

    static List<String> history(BlockDbClient client, String table, String key) {
        List<String> values = new ArrayList<>();
        client.history(Key.of(table, key))
                .forEach(each ->
                        values.add(each.deletion() ? "DELETED" : each.value() == null ? "ERASED" : each.text()));
        return values;
    }

    /** The records of transactions of a kind. */
    List<String> recorded(String kind) {
        return records(client, "postgres_transactions").values().stream()
                .filter(json -> json.startsWith("{\"kind\":\"" + kind))
                .toList();
    }

    /** Searches the ledger's own files, which have every key and value that was ever written. */
    void assertLedger(String text, boolean expected) throws IOException {
        boolean found = false;
        try (Stream<Path> files = Files.walk(temp.resolve("db/ledger"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                found |= Files.readString(file, StandardCharsets.ISO_8859_1).contains(text);
            }
        }
        assertEquals(expected, found, text);
    }

    void erase(String table, String key) {
        client.erase(
                Key.of(table, key), client.get(Key.of(table, key)).orElseThrow().sequence(), "asked");
    }

    static void says(int exit, String part, CliHarness.Result result) {
        assertEquals(exit, result.exit(), result.out() + result.err());
        has(part, result.out() + result.err());
    }

    static void has(String part, Object whole) {
        assertTrue(whole.toString().contains(part), () -> "expected " + part + " in " + whole);
    }
}
