package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.Key;
import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.testing.Ports;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Standbys, promotions, clones and restarts of PostgreSQL. */
@Tag("gate")
class FollowFailoverTest extends FollowFixture {
    private void update(String user) throws SQLException {
        query(
                "BEGIN; SELECT pg_logical_emit_message(true, 'blockdb', '{\"user\":\"%1$s\"}'); UPDATE t SET v = '%1$s' WHERE id = 1; COMMIT"
                        .formatted(user));
    }

    private String lastChange() {
        List<String> commits = recorded("commit");
        return commits.get(commits.size() - 1);
    }

    private static String address(PostgresProcess first, PostgresProcess second) {
        return second.url().replace("@", "@127.0.0.1:" + first.port() + ",");
    }

    private PostgresProcess standbyWithoutSlot() throws Exception {
        PostgresProcess standby = new PostgresProcess(postgres);
        if (version() >= 17) {
            try (Connection connection = standby.connect()) {
                PostgresProcess.query(connection, "ALTER SYSTEM SET sync_replication_slots = off");
            }
            standby.stop();
            standby.start();
        }
        return standby;
    }

    private void switchTo(PostgresProcess standby) throws Exception {
        standby.await("EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')");
        standby.await("pg_last_wal_replay_lsn() >= '" + query("SELECT pg_current_wal_flush_lsn()") + "'");
        postgres.stop();
        standby.promote();
        postgres = standby;
        reconnect();
    }

    @Test
    void aRunningFollowerGoesOnAfterASwitchoverButNotWithTheFormerPrimary() throws Exception {
        try (PostgresProcess former = postgres) {
            PostgresProcess standby = standbyWithoutSlot();
            try (RunningCommand follower =
                    new RunningCommand(cli, "follow " + address(standby, former) + " -t t --failover")) {
                follower.awaitMessage("up to date");
                switchTo(standby);
                follower.awaitMessage("repaired 0 rows");
                update("bob");
                follower.await("bob's change", () -> !recorded("commit").isEmpty());
            }
            has("\"user\":\"bob\"", lastChange());
            assertFalse(lastChange().contains("mark"), lastChange());
            has("is missing after a promotion", recorded("gap"));

            former.start();
            for (String option : List.of("--status", "--repair --once")) {
                says(
                        3,
                        "expected one primary, found 127.0.0.1:" + former.port() + " on timeline",
                        cli.run(("follow " + address(former, standby) + " " + option).split(" ")));
            }
            says(0, "Recorded 0", cli.run("follow", address(standby, standby), "--once"));
            says(1, "follow the present primary", cli.run("follow", former.url(), "--once"));
            says(1, "this is a former primary", cli.run("follow", former.url(), "--once", "--failover"));
            // A follower that is killed before it has its new slot leaves this position.
            Key position = Key.of("postgres_position", "position");
            client.put(
                    position, client.get(position).orElseThrow().text().replaceFirst("(?<=\"lsn\":\")[^\"]*", "0/0"));
            says(1, "this is a former primary", cli.run("follow", former.url(), "--once", "--failover"));
            assertEquals(1, recorded("gap").size());
            says(0, "repaired 1 row", cli.run("follow", former.url(), "--once", "--repair"));
        }
    }

    @Test
    @Tag("full")
    void aRunningFollowerAndMirrorWaitWhileThereAreTwoPrimaries() throws Exception {
        try (PostgresProcess former = postgres) {
            PostgresProcess standby = standbyWithoutSlot();
            String both = address(former, standby);
            switchTo(standby);
            sync("t");
            try (RunningCommand follower = new RunningCommand(cli, "follow " + both + " --failover");
                    RunningCommand mirror = new RunningCommand(cli, "mirror -t public.t --to " + both)) {
                update("ann");
                awaitMirrored(mirror, "ann");
                former.start();
                query(
                        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'postgres' AND pid <> pg_backend_pid()");
                follower.awaitMessage("expected one primary");
                update("bob");
                mirror.awaitMessage("expected one primary");
                assertEquals(1, recorded("commit").size());
                former.stop();
                awaitMirrored(mirror, "bob");
            }
            has("\"user\":\"bob\"", lastChange());
            assertEquals(List.of(), recorded("gap"));
            query("DROP SCHEMA blockdb CASCADE");
        }
    }

    private void awaitMirrored(RunningCommand mirror, String value) {
        String table = "blockdb.\"_public.t_entries\"";
        mirror.await(
                value + " in the mirror",
                () -> query("SELECT to_regclass('" + table + "') IS NOT NULL").equals("t")
                        && query("SELECT _value::text FROM " + table).contains(value));
    }

    @Test
    @Tag("full")
    void aSwitchBackToThePrimaryWithTheOldSlotResumesCapture() throws Exception {
        PostgresProcess first = postgres;
        try (PostgresProcess second = standbyWithoutSlot()) {
            sync("t");
            switchTo(second);
            update("lost");
            says(1, "Run follow with --failover", follow("--once"));
            says(0, "repaired 1 row", follow("--once --failover"));
            first.attachTo(second);
            first.start();
            switchTo(first);
            says(0, "Recorded", follow("--once --failover"));
            update("bob");
            sync("t");
            has("\"user\":\"bob\"", lastChange());
            assertEquals(1, recorded("commit").size());
        }
    }

    @ParameterizedTest
    @CsvSource({"clone, is missing", "behind, has failed over", "altered, is missing"})
    @Tag("full")
    void anyOtherServerNeedsARepair(String kind, String problem) throws Exception {
        try (PostgresProcess other = standbyWithoutSlot()) {
            sync("t");
            if (kind.equals("altered")) {
                query("ALTER PUBLICATION " + SLOT + " SET (publish = 'insert')");
            }
            other.await("pg_last_wal_replay_lsn() >= '" + query("SELECT pg_current_wal_flush_lsn()") + "'");
            if (kind.equals("clone")) {
                other.stop();
                other.detach();
                other.start();
            } else {
                other.promote();
            }
            if (kind.equals("behind")) {
                update("bob");
                sync("t");
            }
            CliHarness.Result refused = cli.run("follow", other.url(), "--once", "--failover");
            says(1, problem, refused);
            has("run follow with --repair", refused.err());
            assertEquals(List.of(), recorded("gap"));
        }
    }

    @Test
    void aGapBeginsWhereTheLogsOfTwoPrimariesPart() throws Exception {
        sync("t");
        Instant shared = Instant.now();
        sync("t");
        try (PostgresProcess standby = standbyWithoutSlot()) {
            standby.await("pg_last_wal_replay_lsn() >= '" + query("SELECT pg_current_wal_flush_lsn()") + "'");
            standby.promote();
            try (Connection connection = standby.connect()) {
                PostgresProcess.query(connection, "UPDATE t SET v = 'unseen' WHERE id = 1");
            }
            Instant unseen = Instant.now();
            sync("t");
            says(0, "repaired 1 row", cli.run("follow", standby.url(), "--once", "--repair"));

            has(
                    "the log of the source has a gap",
                    cli.run("log", "-t", "public.t", "--to", unseen.toString()).err());
            String earlier =
                    cli.run("log", "-t", "public.t", "--to", shared.toString()).err();
            assertFalse(earlier.contains("may be missing"), earlier);
        }
    }

    @Test
    void bothCommandsPassOverAHostThatIsDown() throws Exception {
        String both = postgres.url().replace("@", "@127.0.0.1:" + Ports.reserve() + ",");
        says(
                0,
                "SOURCE: the parameter sslcrl has no effect",
                cli.run("follow", both + "?sslcrl=x", "--once", "-t", "t"));
        says(
                0,
                "--to: the parameter sslcrl has no effect",
                cli.run("mirror", "--to", both + "?sslcrl=x", "--once", "-t", "public.t"));
        query("DROP SCHEMA blockdb CASCADE");
        says(
                3,
                postgres.port() + ": it is read-only",
                cli.run(
                        "follow",
                        both + "?target_session_attrs=read-write&options=-cdefault_transaction_read_only%3Don"));
        says(3, "hannel", cli.run("follow", postgres.url() + "?channel_binding=require", "--once"));
    }

    @Test
    void aWaitingSecondConnectorTakesOverAfterAPostgresRestart() throws Exception {
        sync("t");
        // This session stands for the first follower, whose lock the restart ends.
        query("SELECT pg_advisory_lock(%s, %s)"
                .formatted("blockdb follow".hashCode() & Integer.MAX_VALUE, "postgres".hashCode() & Integer.MAX_VALUE));
        try (RunningCommand spare = new RunningCommand(cli, "follow " + postgres.url())) {
            spare.awaitMessage("another connector has the name");
            postgres.stop();
            postgres.start();
            reconnect();
            update("bob");
            spare.await("bob's change", () -> !recorded("commit").isEmpty());
        }
        assertEquals(List.of(), recorded("gap"));
    }

    @Test
    void aNewOwnerOfThePublicationHidesNoEdit() throws Exception {
        query("ALTER TABLE t ADD n int; CREATE ROLE heir SUPERUSER");
        sync("t");
        query("""
                BEGIN; ALTER PUBLICATION %1$s SET (publish = 'insert'); UPDATE t SET n = 9;
                ALTER PUBLICATION %1$s SET (publish = 'insert, update, delete, truncate');
                ALTER PUBLICATION %1$s OWNER TO heir; COMMIT""".formatted(SLOT));
        update("bob");
        says(1, "Unrecorded gap: the follower's publication has a new owner", follow("--check"));
        sync("t");
        has("may include earlier changes", lastChange());
        has("has a new owner", recorded("gap"));
        update("carl");
        sync("t");
        assertFalse(lastChange().contains("mark"), lastChange());
        assertEquals(1, recorded("gap").size());
    }
}
