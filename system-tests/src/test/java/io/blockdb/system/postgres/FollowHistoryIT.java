package io.blockdb.system.postgres;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.postgres.source.AuthorTrigger;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.sql.PostgresUrl;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.PreviousRelease;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link FollowHistoryTest} with followers in processes of their own, which can be killed, suspended, or of an earlier release. */
class FollowHistoryIT extends FollowFixture {

    private static final String LOCKS = "FROM pg_locks JOIN pg_stat_activity USING (pid)"
            + " WHERE application_name LIKE 'blockdb%' AND relation >= 16384 AND granted";

    private Process follower;

    private ProcessBuilder command(String program, String options) {
        ProcessBuilder builder = Launched.prepare((program + " follow " + postgres.url() + " " + options).split(" "));
        builder.environment().put("BLOCKDB_URL", cli.variable("BLOCKDB_URL"));
        builder.environment().put("BLOCKDB_JAVA_OPTS", "-Xmx256m " + Launched.SHORT_LIFE);
        return builder.directory(temp.toFile());
    }

    private void start(String options) throws IOException {
        follower = command(Launched.CLI, options)
                .redirectErrorStream(true)
                .redirectOutput(temp.resolve("said").toFile())
                .start();
    }

    private void awaitMessage(String part) {
        await(part, () -> {
            boolean alive = follower.isAlive();
            String said = Files.readString(temp.resolve("said"));
            assertTrue(alive || said.contains(part), said);
            return said.contains(part);
        });
    }

    private void signal(String name) throws Exception {
        assertEquals(
                0, Launched.script(temp, "kill -" + name + " " + follower.pid()).exit());
    }

    @AfterEach
    void kill() throws InterruptedException {
        if (follower != null) {
            follower.destroyForcibly().waitFor();
        }
    }

    private String previous(int exit, String options) throws Exception {
        Path program = Path.of(System.getProperty("blockdb.previous", ""), "bin/blockdb-cli");
        assertTrue(Files.isExecutable(program), "Give the previous release as -Dblockdb.previous=DISTRIBUTION");
        Launched.Outcome outcome = Launched.run(command(program.toString(), options));
        assertEquals(exit, outcome.exit(), outcome::toString);
        return outcome.out() + outcome.err();
    }

    @Test
    @Tag("full")
    void killsLeaveATrueHistory() throws Exception {
        Random random = Seed.random();
        HistoryOracle oracle = new HistoryOracle(postgres, random);
        start(HistoryOracle.OPTIONS);
        awaitMessage("copying");
        oracle.migrateBesideWriters(() -> {
            if (random.nextInt(3) == 0) {
                kill();
                oracle.rename(HistoryOracle.TABLES.get(random.nextInt(3)));
                start(HistoryOracle.OPTIONS);
                awaitMessage("unlimited");
                oracle.write(random.nextInt(200), random);
            }
            return null;
        });
        kill();
        says(0, "Recorded", follow("--once " + HistoryOracle.OPTIONS));
        oracle.verify(client);
    }

    @Test
    @Tag("full")
    void aSignalLetsTheFollowerRecordTheTime() throws Exception {
        sync("t");
        start("-t t");
        awaitMessage("up to date");
        long signalled = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
        signal("TERM");
        follower.waitFor();
        String position = records(client, "postgres_position").get("position");
        assertTrue(Long.parseLong(position.replaceAll(".*\"reached\":(\\d+).*", "$1")) > signalled, position);
    }

    /** The rows of a chunk are more than the sockets hold. So a plain query would keep its lock. */
    @Test
    @Tag("full")
    void aSuspendedFollowerKeepsNoLock() throws Exception {
        query("INSERT INTO t SELECT i, repeat(md5(i::text), 10) FROM generate_series(4, 150000) i");
        start("-t t");
        awaitMessage("copying");
        for (int caught = 0; caught < 3; caught++) {
            postgres.await("EXISTS (SELECT " + LOCKS + ")");
            signal("STOP");
            postgres.await("NOT EXISTS (SELECT " + LOCKS + ")");
            query("ALTER TABLE t ALTER v TYPE text USING reverse(v)");
            signal("CONT");
        }
        awaitMessage("up to date");
        says(0, "150,000 rows", follow("--check"));
    }

    @Test
    @Tag("previous-release")
    void aFollowerOfThePreviousReleaseIsTakenOverWithItsBacklog() throws Exception {
        Random random = Seed.random();
        HistoryOracle oracle = new HistoryOracle(postgres, random);
        previous(0, "--once " + HistoryOracle.OPTIONS);
        oracle.write(30, random);
        previous(0, "--once");
        says(0, "✓", follow("--check"));
        oracle.write(30, random);
        query("ALTER TABLE p ALTER n TYPE numeric USING n * 100; " + oracle.dump());
        oracle.rename("f");
        oracle.write(30, random);
        says(0, PreviousRelease.IS_0_3 ? "took over" : "Recorded", follow("--once " + HistoryOracle.OPTIONS));
        assertEquals(PreviousRelease.IS_0_3 ? 1 : 0, recorded("takeover").size());
        assertEquals(List.of(), recorded("gap"));
        assertEquals(1, recorded("repair").size(), "only the migrated table is compared");
        previous(PreviousRelease.IS_0_3 ? 2 : 0, "--once");
        oracle.migrateBesideWriters(() -> null);
        says(0, "Recorded", follow("--once"));
        oracle.verify(client);
    }

    @Test
    @Tag("previous-release")
    void aGapUnderThePreviousReleaseBecomesABreak() throws Exception {
        previous(0, "--once -t t");
        query("ALTER PUBLICATION " + SLOT + " DROP TABLE t; DELETE FROM t WHERE id = 1");
        previous(0, "--once --repair");
        says(
                0,
                PreviousRelease.IS_BEFORE_0_5 ? "nothing records how far" : "has a gap",
                cli.run("diff", "-t", "public.t"));
        sync("t");
        says(0, PreviousRelease.IS_0_3 ? "nothing records how far" : "has a gap", cli.run("diff", "-t", "public.t"));
        assertFalse(cli.run("diff", "-t", "public.t", "--from", Instant.now().toString())
                .err()
                .contains("may be missing"));
    }

    /** A rule stops the previous release between two parts. With a short-lived row, that is between its trace and its part. */
    @ParameterizedTest
    @ValueSource(ints = {5_000, 10_100})
    @Tag("previous-release")
    void aTakeoverContinuesInsideATransaction(int refused) throws Exception {
        previous(0, "--once -t t");
        says(0, "", cli.run("table", "alter", "public.t", "--require", "id < " + refused));
        query(
                "SELECT pg_logical_emit_message(true, 'blockdb', '{\"user\":\"ann\"}'); INSERT INTO t VALUES (0, 'brief');"
                        + " DELETE FROM t WHERE id = 0; INSERT INTO t SELECT generate_series(4, 10200); UPDATE t SET v = 'x' WHERE id = 4");
        has("refuses", previous(2, "--once"));
        has(
                "\"traced\":" + (refused == 5_000),
                records(client, "postgres_position").get("position"));
        says(0, "", cli.run("table", "alter", "public.t", "--require", ""));
        sync("t");
        assertEquals(List.of(), recorded("gap"));
        assertEquals(List.of(), recorded("repair"));
        assertEquals(3, recorded("commit").size());
        assertEquals(List.of("{\"id\":0,\"v\":\"brief\"}", "DELETED"), history(client, "public.t", "0"));
        for (String key : List.of("5", "9990", "9995", "10200")) {
            assertEquals(1, history(client, "public.t", key).size());
        }
        says(0, "\"author\":\"/ann\"", cli.run("history", "10200", "-t", "public.t"));
    }

    /** A release before 0.5 ignores the trigger's messages, and both releases count the changes between them alike. */
    @Test
    @Tag("previous-release")
    void aTakeoverInsideATransactionReadsItsTrigger() throws Exception {
        previous(0, "--once -t t");
        try (Source source = new Source(new PostgresUrl(postgres.url(), "follow", "SOURCE", name -> ""), null)) {
            assertEquals(
                    List.of(),
                    new AuthorTrigger(source)
                            .install(List.of(Long.valueOf(query("SELECT 't'::regclass::oid"))), true, table -> {}));
        }
        says(0, "", cli.run("table", "alter", "public.t", "--require", "id < 10100"));
        query("INSERT INTO t VALUES (4); INSERT INTO t SELECT generate_series(5, 10200)");
        has("refuses", previous(2, "--once"));
        assertEquals(1, recorded("commit").size());
        assertEquals(!PreviousRelease.IS_BEFORE_0_5, recorded("commit").get(0).contains("login"));
        says(0, "", cli.run("table", "alter", "public.t", "--require", ""));
        says(0, "Recorded", follow("--once --authors"));
        assertEquals("", differences(sql, client, "public.t"));
        assertEquals(List.of(), recorded("gap"));
        for (int key = 9_985; key < 10_000; key++) {
            assertEquals(1, history(client, "public.t", Integer.toString(key)).size());
        }
        says(0, "/ann#database login", cli.run("history", "10200", "-t", "public.t"));
    }
}
