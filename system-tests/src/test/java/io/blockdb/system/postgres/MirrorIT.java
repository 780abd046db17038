package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.system.fixtures.ServerProcess;
import io.blockdb.testing.Ports;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The packaged mirror in a heap of 256 MB, with a server and PostgreSQL in processes of their own. */
@Timeout(600)
class MirrorIT {

    /** The rows of a batch fill the mirror's buffer more than once. */
    private static final int PAIRS = 500;

    private static final String PADDING = "x".repeat(700);

    @TempDir
    private Path temp;

    private PostgresProcess postgres;
    private ServerProcess server;
    private @Nullable Process mirror;
    private int batches;

    @BeforeEach
    void start() throws Exception {
        postgres = new PostgresProcess();
    }

    @AfterEach
    void stop() throws Exception {
        if (mirror != null) {
            mirror.destroyForcibly().waitFor();
        }
        if (server != null) {
            server.close();
        }
        if (postgres != null) {
            postgres.close();
        }
    }

    private ProcessBuilder command(String... more) {
        ProcessBuilder builder = Launched.prepare(
                Launched.CLI,
                "mirror",
                "--url",
                "http://127.0.0.1:" + server.port(),
                "--to",
                postgres.url(),
                "-t",
                "debits",
                "-t",
                "credits");
        builder.command().addAll(List.of(more));
        builder.environment().put("BLOCKDB_JAVA_OPTS", "-Xmx256m");
        return builder.redirectError(temp.resolve("mirror.err").toFile());
    }

    private void startMirror() throws Exception {
        mirror = command().start();
        while (!said().contains("up to date")) {
            assertFalse(mirror.waitFor(20, TimeUnit.MILLISECONDS), said());
        }
    }

    private String said() throws IOException {
        return Files.readString(temp.resolve("mirror.err"));
    }

    /** Writes batches whose debits come before their credits. */
    private void transfer(int count, String note) {
        try (BlockDbClient client = server.client().build()) {
            for (int end = batches + count; batches < end; batches++) {
                Batch batch = new Batch();
                for (int i = 0; i < 2 * PAIRS; i++) {
                    batch.put(
                            Key.of(i < PAIRS ? "debits" : "credits", batches + "/" + i),
                            "{\"account\":" + i + ",\"amount\":1200.10,\"paid\":true,\"note\":\"" + note + "\"}");
                }
                client.write(batch);
            }
        }
    }

    /** Waits until the copy has all batches, and fails if it ever has a part of one. */
    private void awaitCopy() throws Exception {
        try (Connection sql = postgres.connect()) {
            for (int rows = 0; rows != batches * PAIRS; ) {
                assertFalse(mirror.waitFor(10, TimeUnit.MILLISECONDS), said());
                String[] counts = PostgresProcess.query(
                                sql,
                                "SELECT count(*) FROM blockdb.debits_history UNION ALL SELECT count(*) FROM blockdb.credits_history")
                        .split("\n");
                assertEquals(counts[0], counts[1]);
                rows = Integer.parseInt(counts[0]);
                assertEquals(0, rows % PAIRS);
            }
        }
    }

    @Test
    @Tag("full")
    void eachOfTheThreeProgramsIsKilledInTheMiddleOfABatch() throws Exception {
        String port = Integer.toString(Ports.reserve());
        server = ServerProcess.start(temp, "--port", port);
        transfer(1, PADDING);
        startMirror();
        for (String victim : List.of("mirror", "server", "postgres")) {
            try (Connection holder = postgres.connect()) {
                PostgresProcess.query(holder, "BEGIN; LOCK blockdb._credits_entries IN SHARE MODE");
                transfer(victim.equals("server") ? 8 : 2, PADDING);
                while (PostgresProcess.query(holder, "SELECT pid FROM pg_locks WHERE NOT granted")
                        .isEmpty()) {
                    assertFalse(mirror.waitFor(20, TimeUnit.MILLISECONDS), said());
                }
                switch (victim) {
                    case "mirror" -> mirror.destroyForcibly().waitFor();
                    case "server" -> server.kill();
                    default -> postgres.kill();
                }
            }
            switch (victim) {
                case "mirror" -> startMirror();
                case "server" -> server = ServerProcess.start(temp, "--port", port);
                default -> postgres.start();
            }
            awaitCopy();
        }
        Launched.Outcome second = Launched.run(command("--once"));
        assertTrue(second.exit() == 3 && second.err().contains("another mirror writes"), second::toString);
        Launched.Outcome check = Launched.run(command("--check"));
        assertTrue(check.out().startsWith("✓ The copy matches the ledger: 13,000 entries"), check::toString);
    }

    /** Prints the speed of a first copy and of a check, each with the start of its process, and the delay of single writes. */
    @Test
    @Tag("soak")
    void speed() throws Exception {
        server = ServerProcess.start(temp, Map.of("BLOCKDB_JAVA_OPTS", "-Xmx512m"));
        transfer(Integer.getInteger("blockdb.mirror.batches", 400), "the rent of the office in Basel for June");
        long entries = 2L * PAIRS * batches;
        for (String mode : List.of("--once", "--check")) {
            long begin = System.nanoTime();
            Launched.Outcome outcome = Launched.run(command(mode));
            double seconds = (System.nanoTime() - begin) / 1e9;
            assertTrue(outcome.exit() == 0 && outcome.out().contains(CountFormat.format(entries)), outcome::toString);
            System.out.printf("%s: %d entries in %.1f s, %.0f a second%n", mode, entries, seconds, entries / seconds);
        }
        startMirror();
        long[] millis = new long[21];
        try (Connection sql = postgres.connect();
                BlockDbClient client = server.client().build()) {
            for (int i = 0; i < millis.length; i++) {
                client.put(Key.of("debits", "late" + i), "{}");
                long begin = System.nanoTime();
                while (PostgresProcess.query(sql, "SELECT 1 FROM blockdb.debits WHERE _key = 'late" + i + "'")
                        .isEmpty()) {
                    assertFalse(mirror.waitFor(2, TimeUnit.MILLISECONDS), said());
                }
                millis[i] = (System.nanoTime() - begin) / 1_000_000;
            }
        }
        Arrays.sort(millis);
        System.out.printf(
                "delay of a write: median %d ms, longest %d ms%n",
                millis[millis.length / 2], millis[millis.length - 1]);
    }
}
