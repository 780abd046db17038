package io.blockdb.system.postgres;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.sql.Connection;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The whole history that {@code follow} writes through migrations, against {@link HistoryOracle}. */
@Tag("gate")
class FollowHistoryTest extends FollowFixture {

    private RunningCommand follower;

    private void start(String options) {
        follower = new RunningCommand(cli, "follow " + postgres.url() + " " + options);
    }

    @AfterEach
    void stopFollower() {
        if (follower != null) {
            follower.close();
            follower = null;
        }
    }

    private void catchUp() {
        stopFollower();
        says(0, "Recorded", follow("--once " + HistoryOracle.OPTIONS));
    }

    @Test
    void randomMigrationsBesideWritersLeaveATrueHistory() throws Exception {
        Random random = Seed.random();
        HistoryOracle oracle = new HistoryOracle(postgres, random);
        start(HistoryOracle.OPTIONS + oracle.addSecret());
        // The writers begin during the initial load.
        follower.awaitMessage("copying");
        for (int round = 0; round < Sample.size("blockdb.follow.rounds", 1, 3); round++) {
            oracle.migrateBesideWriters(() -> {
                int action = random.nextInt(4);
                if (action < 2) {
                    // It stays stopped for the next migration, or starts again at once.
                    stopFollower();
                }
                if (action > 0 && follower == null) {
                    start(HistoryOracle.OPTIONS);
                }
                // Writers go on until the comparisons have ended, and so meet stale, fresh and incomplete records.
                for (int left = 50; action == 3 && left > 0 && !isSettled(); left--) {
                    oracle.write(10, random);
                }
                return null;
            });
        }
        catchUp();
        int comparisons = recorded("repair").size();
        start(HistoryOracle.OPTIONS);
        oracle.migrateHarmlessly();
        catchUp();
        assertEquals(comparisons, recorded("repair").size(), "a harmless migration starts no comparison");
        assertTrue(oracle.verify(client) > 0, "some change met a stale record");
        says(0, "✓", follow("--check"));
    }

    @Test
    @Tag("full")
    void eachChangeHasItsTrueUserOrLiesInAGap() throws Exception {
        Random random = Seed.random();
        HistoryOracle oracle = new HistoryOracle(postgres, random);

        try (PgBouncerProcess pool = new PgBouncerProcess(postgres, temp, "pool_mode = transaction")) {
            oracle.moveTo(postgres, pool);
            says(0, "Recorded", follow("--once --authors " + HistoryOracle.OPTIONS));
            start("--failover");
            oracle.migrateBesideWriters(() -> {
                oracle.editByHand();
                return null;
            });
            catchUp();
            assertEquals(List.of(), recorded("gap"));
            oracle.writeIntoGap(20);
        }
        // From PostgreSQL 17 on, the standby would get the slot.
        awaitIdleSlots();
        query("SELECT pg_drop_replication_slot('" + SLOT + "')");
        replaceServer(new PostgresProcess(postgres));
        postgres.promote();
        goOnAfterGap(oracle, "--failover", 1, random);

        String dump = temp.resolve("dump.sql").toString();
        postgres.client("pg_dump", "-f", dump);
        replaceServer(new PostgresProcess());
        postgres.client("psql", "-X", "-v", "ON_ERROR_STOP=1", "-f", dump);
        goOnAfterGap(oracle, "--repair", 2, random);
        oracle.verify(client);
        says(0, "✓", follow("--check"));
    }

    private void replaceServer(PostgresProcess next) throws Exception {
        postgres.close();
        postgres = next;
        reconnect();
    }

    /** The application writes before the follower is back, and while it compares the tables. */
    private void goOnAfterGap(HistoryOracle oracle, String option, int gaps, Random random) throws Exception {
        try (PgBouncerProcess pool = new PgBouncerProcess(postgres, temp, "pool_mode = transaction")) {
            oracle.moveTo(postgres, pool);
            oracle.writeIntoGap(20);
            start(option);
            follower.await(
                    "the new slot",
                    () -> !query(
                                    "SELECT 1 FROM pg_replication_slots WHERE active AND confirmed_flush_lsn IS NOT NULL AND slot_name = '"
                                            + SLOT + "'")
                            .isEmpty());
            for (int i = 0; i < 5; i++) {
                oracle.write(20, random);
                oracle.editByHand();
            }
            follower.awaitMessage("up to date");
            catchUp();
            assertEquals(gaps, recorded("gap").size());
        }
    }

    private boolean isSettled() {
        return follower.said().contains("up to date")
                && !records(client, "postgres_position").get("position").contains("doubts");
    }

    /** While a commit waits for a synchronous standby, the log has it, and queries do not see it. */
    @Test
    void aChangeWaitsUntilQueriesSeeItsMigration() throws Exception {
        HistoryOracle oracle = new HistoryOracle(postgres, Seed.random());
        start(HistoryOracle.OPTIONS);
        follower.awaitMessage("up to date");
        try (Connection migrator = postgres.connect()) {
            query("ALTER SYSTEM SET synchronous_standby_names = 'absent'");
            query("SELECT pg_reload_conf()");
            // The checkpointer passes the setting on to the others, so try until a commit waits.
            FutureTask<String> migration = new FutureTask<>(() -> {
                await("a commit that waits", () -> {
                    migrator.clearWarnings();
                    try (Statement probe = migrator.createStatement()) {
                        probe.execute("CREATE TABLE probe (); DROP TABLE probe");
                        return probe.getWarnings() != null;
                    }
                });
                return PostgresProcess.query(
                        migrator,
                        "BEGIN; ALTER TABLE t ALTER v TYPE text USING reverse(v), ALTER v SET STORAGE EXTERNAL; "
                                + HistoryOracle.by("bob") + "UPDATE t SET name = 'new' WHERE id = 1; " + oracle.dump()
                                + "; COMMIT");
            });
            new Thread(migration, "migration").start();
            String waiting = "FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query LIKE ";
            postgres.await("(SELECT pg_cancel_backend(pid) " + waiting + "'%probe%')");
            postgres.await("EXISTS (SELECT " + waiting + "'%COMMIT')");
            Set<String> readings = new HashSet<>();
            follower.await("the follower to read stamps again and again", () -> {
                readings.add(query("SELECT query_start FROM pg_stat_activity WHERE query LIKE 'WITH publication%'"));
                return readings.size() > 4 || history(client, "public.t", "1").size() > 1;
            });
            query("SELECT pg_cancel_backend(pid) " + waiting + "'%COMMIT'");
            migration.get();
        } finally {
            query("ALTER SYSTEM RESET ALL");
            query("SELECT pg_reload_conf()");
        }
        catchUp();
        assertEquals(1, oracle.verify(client));
    }

    @Test
    void aRowThatIsUpdatedAndRemovedBeforeItsCopyKeepsItsUser() throws Exception {
        HistoryOracle oracle = new HistoryOracle(postgres, Seed.random());
        says(0, "Recorded", follow("--once -t p"));
        try (Connection writer = postgres.connect()) {
            // This transaction holds up the copies of t and f.
            PostgresProcess.query(writer, "BEGIN; LOCK t, f IN ROW EXCLUSIVE MODE");
            start(HistoryOracle.OPTIONS);
            follower.awaitMessage("waits for an open");
            for (String table : List.of("t", "f")) {
                String changes = "UPDATE @ SET name = 'last' WHERE id IN (1, 2); DELETE FROM @ WHERE id = 1;"
                        + " UPDATE @ SET id = 3 WHERE id = 2; COMMIT";
                query("BEGIN; " + HistoryOracle.by("user-" + table) + changes.replace("@", table));
            }
            PostgresProcess.query(writer, "COMMIT");
        }
        catchUp();
        oracle.verify(client);
    }

    /** Publishing a table does not wait for its writers, and the log lacks what they did before. */
    @Test
    void aFirstCopyWaitsForTheWritersOfItsTable() throws Exception {
        HistoryOracle oracle = new HistoryOracle(postgres, Seed.random());
        says(0, "Recorded", follow("--once -t p"));
        try (Connection writer = postgres.connect()) {
            PostgresProcess.query(writer, "BEGIN; UPDATE f SET name = 'early' WHERE id = 1");
            start(HistoryOracle.OPTIONS);
            follower.await("the copy of the other table", () -> follower.said().contains("rows of public.t"));
            follower.await(
                    "the wait", () -> follower.said().matches("(?s).*(public.f waits for an open|rows of public.f).*"));
            PostgresProcess.query(writer, "COMMIT");
        }
        catchUp();
        oracle.verify(client);
    }
}
