package io.blockdb.system.postgres;

import static io.blockdb.system.fixtures.PostgresProcess.query;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.Example;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.system.fixtures.ServerProcess;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows the guide with a real PostgreSQL and a real Debezium, which Maven downloads. Kills Debezium and the server. */
@Tag("soak")
@Timeout(600)
final class DebeziumIT {
    private static final String GUIDE = "docs/data/debezium.md";
    private static final TableName INVOICES = TableName.of("invoices");
    private static final String LARGE = "12345678901234567890.10";

    @TempDir
    private Path temp;

    private int port;
    private String token;
    private Process debezium;

    @Test
    void eachRowHasItsHistoryOnce() throws Exception {
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults())) {
            db.createTable(INVOICES, TablePolicy.VERSIONED, true);
            String id = db.principals()
                    .add("debezium", List.of(Grant.of(Role.READER), Grant.of(Role.WRITER)), "")
                    .id();
            token = db.principals().createToken(id, "", 0, "").text().reveal();
        }
        port = Ports.reserve();
        Path settings = Files.writeString(temp.resolve("settings.toml"), "[auth]\nenabled = true\n");
        String[] options = {"--port", Integer.toString(port), "--config", settings.toString()};
        try (PostgresProcess postgres = new PostgresProcess();
                Connection sql = postgres.connect()) {
            query(sql, "CREATE TABLE invoices (id int PRIMARY KEY, amount numeric(30,2), note text DEFAULT 'none')");
            query(sql, "ALTER TABLE invoices ALTER note SET STORAGE EXTERNAL");
            query(sql, "INSERT INTO invoices VALUES (1, 19.90, NULL)");
            query(sql, Example.of(GUIDE, "sql").get(0).text());
            install(postgres);
            try (ServerProcess server = ServerProcess.start(temp, options)) {
                startDebezium();
                awaitWritten(1);
                query(sql, "INSERT INTO invoices VALUES (2, 1, repeat('ë', 50000)), (3, 3, NULL)");
                awaitWritten(3);
                query(
                        sql,
                        "UPDATE invoices SET amount = 2 WHERE id = 1; UPDATE invoices SET amount = 19.9 WHERE id = 1");
                query(sql, "UPDATE invoices SET amount = " + LARGE + " WHERE id = 2");
                query(sql, "DELETE FROM invoices WHERE id = 3");
                awaitWritten(7);
                killDebezium();
                server.kill();
            }
            query(sql, "UPDATE invoices SET id = 3 WHERE id = 1");
            startDebezium();
            while (!log().contains("BlockDB does not answer")) {
                pause();
            }
            try (ServerProcess server = ServerProcess.start(temp, options)) {
                awaitWritten(2);
                assertTrue(count("existing") >= 4, "Debezium has repeated events: " + log());
                server.stop();
            }
        }
        String note = '"' + "ë".repeat(50_000) + '"';
        assertEquals(
                List.of(row(1, "19.90", null), row(1, "2.00", null), row(1, "19.90", null), "deleted"), history("1"));
        assertEquals(List.of(row(2, "1.00", note), row(2, LARGE, note)), history("2"));
        assertEquals(List.of(row(3, "3.00", null), "deleted", row(3, "19.90", null)), history("3"));
    }

    private void install(PostgresProcess postgres) throws IOException {
        for (String file : List.of("pom.xml", "ForwardChanges.java")) {
            Files.copy(Path.of("../tools/debezium", file), temp.resolve(file));
        }
        String settings = Example.of(GUIDE, "properties")
                .get(0)
                .text()
                .replace("5432", Integer.toString(postgres.port()))
                .replace("secret", PostgresProcess.PASSWORD);
        // Debezium then saves only its first position, so it must repeat events however slowly the test runs.
        Files.writeString(temp.resolve("shop.properties"), settings + "offset.flush.interval.ms=3600000\n");
    }

    private void startDebezium() throws IOException {
        Example commands = Example.of(GUIDE, "bash").get(0);
        ProcessBuilder builder = new ProcessBuilder(
                        "sh", "-ec", commands.atPort(commands.text(), port).replace("\njava ", "\nexec java "))
                .directory(temp.toFile())
                .redirectErrorStream(true)
                .redirectOutput(temp.resolve("debezium.log").toFile());
        builder.environment().put("BLOCKDB_TOKEN", token);
        builder.environment().put("JDK_JAVA_OPTIONS", Launched.SHORT_LIFE);
        debezium = builder.start();
    }

    @AfterEach
    void killDebezium() throws InterruptedException {
        if (debezium != null) {
            debezium.descendants().forEach(ProcessHandle::destroyForcibly);
            debezium.destroyForcibly().waitFor();
        }
    }

    private void awaitWritten(int events) throws Exception {
        while (count("written") < events) {
            pause();
        }
    }

    private void pause() throws Exception {
        assertFalse(debezium.waitFor(100, TimeUnit.MILLISECONDS), log());
    }

    /** Adds up a field of the answers that Debezium has got since its start. */
    private int count(String field) throws IOException {
        return Pattern.compile('"' + field + "\":(\\d+)")
                .matcher(log())
                .results()
                .mapToInt(match -> Integer.parseInt(match.group(1)))
                .sum();
    }

    private String log() throws IOException {
        return new String(Files.readAllBytes(temp.resolve("debezium.log")), UTF_8);
    }

    private static String row(int id, String amount, String note) {
        return "{\"id\":%d,\"amount\":\"%s\",\"note\":%s}".formatted(id, amount, note);
    }

    private List<String> history(String key) throws IOException {
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults().withReadOnly(true))) {
            return db.history(INVOICES, key.getBytes(UTF_8)).stream()
                    .sorted(Comparator.comparingLong(Revision::sequence))
                    .map(entry -> entry.value() == null ? "deleted" : new String(entry.value(), UTF_8))
                    .toList();
        }
    }
}
