package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.Key;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.testing.Ports;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The set-up of {@code follow}, its check, its gaps and its removal. */
@Tag("gate")
class FollowOperationTest extends FollowFixture {

    private static final String LEFT_BEHIND =
            "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication";

    /** Runs all statements and commands that a refusal prints. */
    private void mendAll(CliHarness.Result refusal) throws SQLException {
        assertEquals(2, refusal.exit(), refusal.err());
        for (String line : refusal.err().lines().toList()) {
            if (line.startsWith("  blockdb-cli ")) {
                says(0, "", cli.run(line.replace("  blockdb-cli ", "").split(" ")));
            } else if (line.startsWith("  ")) {
                query(line);
            }
        }
    }

    @Test
    void oneRunNamesAllPrerequisites() throws Exception {
        query("""
                CREATE USER petclinic PASSWORD 'pw'; ALTER TABLE t ENABLE ROW LEVEL SECURITY;
                CREATE UNLOGGED TABLE vet_specialties (vet int NOT NULL, "Specialty" int NOT NULL, UNIQUE (vet, "Specialty"));
                CREATE TABLE tags (a int, "B" int, UNIQUE ("B", a)); CREATE UNIQUE INDEX ON tags (a) WHERE a > 5;
                INSERT INTO vet_specialties VALUES (1, 2); INSERT INTO tags VALUES (1, 2)""");
        for (String setting : List.of("wal_level = minimal", "max_wal_senders = 0", "max_replication_slots = 0")) {
            query("ALTER SYSTEM SET " + setting);
        }
        restart();
        String[] start = {
            "follow",
            "postgresql://petclinic:pw@127.0.0.1:" + postgres.port() + "/postgres",
            "--schema",
            "public",
            "--once"
        };
        CliHarness.Result refusal = cli.run(start);
        assertEquals("", query(LEFT_BEHIND));
        has("vet_specialties REPLICA IDENTITY USING INDEX", refusal.err());
        query("CREATE ROLE rds_replication");
        says(2, "GRANT rds_replication TO petclinic;", cli.run(start));
        query("DROP ROLE rds_replication");
        mendAll(refusal);
        restart();
        says(0, "Recorded 5", cli.run(start));
        query("DELETE FROM vet_specialties");
        says(0, "Recorded 1", cli.run(start));
        has("2/1=", records(client, "public.tags"));
        query("ALTER SYSTEM RESET ALL");
        restart();
    }

    private void restart() throws Exception {
        postgres.stop();
        postgres.start();
        reconnect();
    }

    @Test
    void provedHoldsForPresentAndFutureTables() throws Exception {
        says(0, "Recorded", follow("--once --schema public"));
        says(0, "Recorded", follow("--once --proved"));
        assertTrue(isProved("public.t"));
        says(0, "", cli.run("table", "alter", "public.t", "--proved", "off"));
        query("CREATE TABLE u (id int PRIMARY KEY)");
        says(0, "Recorded", follow("--once"));
        assertTrue(isProved("public.u"));
        assertFalse(isProved("public.t"));
    }

    private boolean isProved(String table) {
        return cli.run("table", "list", "-o", "json").out().matches("(?s).*\"" + table + "\"[^}]*\"proved\": ?true.*");
    }

    /** Runs the last statement that a refusal prints. */
    private void mend(String problem, CliHarness.Result refusal) throws SQLException {
        says(2, problem, refusal);
        query(refusal.err().substring(refusal.err().lastIndexOf("\n  ")));
    }

    @Test
    @Tag("full")
    void refusalsComeBeforePublishingAndTheirStatementsMendThem() throws Exception {
        query("""
                CREATE TABLE keyless (n int); CREATE UNLOGGED TABLE unlogged (id int PRIMARY KEY); CREATE VIEW v AS TABLE t;
                CREATE TABLE late (id int PRIMARY KEY DEFERRABLE); CREATE TABLE child () INHERITS (t);
                CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE leaf PARTITION OF p DEFAULT;
                ALTER TABLE leaf REPLICA IDENTITY NOTHING; CREATE TABLE g (n int, id int PRIMARY KEY GENERATED ALWAYS AS (n) STORED);
                CREATE FOREIGN DATA WRAPPER w; CREATE SERVER s FOREIGN DATA WRAPPER w; CREATE FOREIGN TABLE f (n int) SERVER s""");
        mend("has no primary key", follow("--once -t keyless"));
        mend("is unlogged", follow("--once -t unlogged"));
        mend("has a deferrable key", follow("--once -t late"));
        mend("parent by inheritance", follow("--once -t t"));
        mend("public.leaf needs a primary key", follow("--once -t p"));
        if (version() >= 18) {
            query("ALTER TABLE g ADD m int GENERATED ALWAYS AS (n) VIRTUAL, REPLICA IDENTITY FULL");
        }
        mend(version() < 18 ? "generated key" : "virtual column", follow("--once -t g"));
        says(2, "is a view", follow("--once -t f -t v"));
        says(2, "is a foreign table", follow("--once -t f"));
        says(2, "partition of the other", follow("--once -t p -t leaf"));
        says(2, "did you mean public.keyless", follow("--once -t keyles"));
        says(
                0,
                "",
                cli.run(
                        "table",
                        "create",
                        "public.leaf",
                        "--policy",
                        "versioned",
                        "--erasable",
                        "--erase-after",
                        "9d"));
        says(2, "--erase-after off", follow("--once -t leaf"));
        says(0, "", cli.run("table", "alter", "public.leaf", "--erase-after", "off"));
        client.put(Key.of("public.leaf", "1"), "{}");
        says(2, "another writer", follow("--once -t leaf"));
        assertEquals("", query(LEFT_BEHIND));
        query("CREATE PUBLICATION " + SLOT + " FOR TABLE t" + (version() > 14 ? " WHERE (id > 1)" : ""));
        mend("leaves changes out", follow("--once -t t"));
        if (version() > 14) {
            mend("row filter", follow("--once -t t"));
        }
        sync("t", "keyless", "unlogged", "late", "p", "g");
        says(2, "another writer", follow("--once -t late --name second"));
    }

    @Test
    void mistakesShowNoPassword() {
        String host = "127.0.0.1:" + postgres.port();
        for (String url :
                List.of("postgresql://ann:secret@" + host + "/postgres", "postgresql://ann:a/secret@" + host)) {
            for (String line : List.of(url + " -t t --debug", "t " + url, "-t " + url + " " + postgres.url())) {
                CliHarness.Result result = cli.run(("follow " + line).split(" "));
                assertTrue(result.exit() >= 2 && !result.err().contains("secret"), result.err());
            }
        }
    }

    @Test
    @Tag("full")
    void theRightsOfTheGuideAreEnough() throws Exception {
        stopServer();
        List<String> tokens = new ArrayList<>();
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults())) {
            List<Grant> few = Stream.of("public.t", "postgres_position", "postgres_transactions")
                    .map(TableName::of)
                    .flatMap(table -> Stream.of(new Grant(Role.READER, table), new Grant(Role.WRITER, table)))
                    .toList();
            for (List<Grant> grants : List.of(few, List.of(Grant.of(Role.ADMIN)))) {
                String id = db.principals().add("p" + tokens.size(), grants, "").id();
                tokens.add(db.principals().createToken(id, "", 0, "").text().reveal());
            }
        }
        serve("db", Map.of("auth.enabled", "true"));
        query(
                "CREATE USER bob PASSWORD 'pw'; GRANT USAGE ON SCHEMA public TO bob; ALTER TABLE t ENABLE ROW LEVEL SECURITY");
        Function<String, CliHarness.Result> asBob = mode -> cli.set("BLOCKDB_TOKEN", tokens.get(0))
                .set("PGPASSWORD", "pw")
                .run(
                        "follow",
                        "postgresql://bob@127.0.0.1:" + postgres.port() + "/postgres",
                        "-t",
                        "t",
                        "--proved",
                        mode);
        CliHarness.Result refusal = asBob.apply("--once");
        cli.set("BLOCKDB_TOKEN", tokens.get(1));
        mendAll(refusal);
        says(0, "Recorded 3", asBob.apply("--once"));
        query("DELETE FROM t WHERE id = 1; UPDATE t SET v = " + LONG);
        query("UPDATE t SET v = v || '!'");
        says(0, "Recorded 5", asBob.apply("--once"));
        says(0, "", cli.set("BLOCKDB_TOKEN", tokens.get(1)).run("put", "2", "{\"v\":\"foreign\"}", "-t", "public.t"));
        query("UPDATE t SET id = id");
        says(0, "the log did not determine every row", asBob.apply("--once"));
        cli.set("BLOCKDB_TOKEN", tokens.get(1));
        says(0, "not in the log", cli.run("history", "2", "-t", "public.t"));
        says(0, "✓", asBob.apply("--check"));
        mend("DROP PUBLICATION", asBob.apply("--remove"));
        assertEquals("", query(LEFT_BEHIND));
    }

    @Test
    void theCheckFindsForeignWritesAndHiddenEdits() throws Exception {
        sync("t");
        query("INSERT INTO t VALUES (4, 'd'); DELETE FROM t WHERE id = 3");
        says(1, "\"matches\":false", follow("--check -o json"));
        says(1, "took 2 changes from PostgreSQL's log. The connector is not running", follow("--check"));
        query("ALTER PUBLICATION " + SLOT + " SET (publish = 'insert')");
        query("UPDATE t SET v = 'hidden' WHERE id = 1");
        query("ALTER PUBLICATION " + SLOT + " SET (publish = 'insert, update, delete, truncate')");
        client.delete(Key.of("public.t", "2"));
        client.put(Key.of("public.t", "25"), "forged");
        says(1, """
                  changed: table 'public.t', key '1'
                  missing: table 'public.t', key '2'
                  extra: table 'public.t', key '25'
                """, follow("--check"));
        says(1, "\"changed\":1,\"missing\":1,\"extra\":1", follow("--check -o json"));
        says(1, "publication was altered", follow("--once"));
        says(0, "repaired 3 rows", follow("--once --repair"));
        says(0, "Recorded repair at", follow("--check"));
    }

    private void assertGap(String cause) throws SQLException {
        int before = recorded("gap").size();
        query("UPDATE t SET v = v || '+'");
        says(1, cause, follow("--once"));
        assertEquals(1, follow("--check").exit());
        says(0, "recorded a gap", follow("--once --repair"));
        has(cause, recorded("gap").get(before));
        query("UPDATE t SET v = v || '-'");
        sync("t");
    }

    @Test
    @Tag("full")
    void eachLossOfTheSlotOrPublicationStopsTheConnectorUntilARepair() throws Exception {
        sync("t");
        awaitIdleSlots();
        query("SELECT pg_drop_replication_slot('" + SLOT + "')");
        assertGap("is missing");
        awaitIdleSlots();
        query("DELETE FROM t WHERE id = 1");
        query("SELECT pg_replication_slot_advance('" + SLOT + "', pg_current_wal_lsn())");
        assertGap("ahead of the ledger");
        query("DROP PUBLICATION " + SLOT + "; CREATE PUBLICATION " + SLOT
                + " FOR TABLE t WITH (publish_via_partition_root"
                + (version() < 18 ? ")" : ", publish_generated_columns = stored)"));
        assertGap("was dropped");
        query("DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (8, 'h')");
        sync("t");
        has("was replaced", recorded("gap"));
        query("ALTER PUBLICATION " + SLOT + " DROP TABLE t");
        assertGap("was taken out of the publication");
        query("ALTER TABLE t DROP CONSTRAINT t_pkey");
        mend("PostgreSQL may refuse its updates", follow("--once"));
        sync("t");
        says(0, "Recorded gap at", follow("--check"));
        stopServer();
        serve("other", Map.of());
        says(1, "this ledger has never read it", follow("--once -t t"));
    }

    @Test
    @Tag("full")
    void retainedWalBringsAWarningAndThenAGap() throws Exception {
        sync("t");
        query("ALTER SYSTEM SET max_slot_wal_keep_size = '16MB'");
        query("SELECT pg_reload_conf()");
        postgres.await("current_setting('max_slot_wal_keep_size') = '16MB'");
        fillSegments();
        says(0, "PostgreSQL gives it up after", follow("--once"));
        fillSegments();
        query("CHECKPOINT");
        query("ALTER SYSTEM RESET ALL");
        query("SELECT pg_reload_conf()");
        assertGap("was invalidated");
    }

    private void fillSegments() throws SQLException {
        for (int i = 0; i < 3; i++) {
            query("SELECT pg_logical_emit_message(true, 'filler', ''), pg_switch_wal()");
        }
    }

    @Test
    @Tag("full")
    void aRestoredSourceIsNoticedEvenAfterItsLogHasGrown() throws Exception {
        sync("t");
        postgres.stop();
        postgres.copyData("data", "backup");
        postgres.start();
        reconnect();
        query("SELECT pg_switch_wal(); INSERT INTO t VALUES (4, 'lost')");
        sync("t");
        postgres.stop();
        postgres.copyData("backup", "data");
        postgres.start();
        reconnect();
        says(1, "but the ledger is at", follow("--once"));
        fillSegments();
        assertGap("other transactions than the ledger");
    }

    /** From PostgreSQL 17 on, the standby has the slot. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aFailoverIsAGapUnlessSlotAndChangesSurvive(boolean losesChanges) throws Exception {
        sync("t");
        try (PostgresProcess primary = postgres) {
            PostgresProcess standby = new PostgresProcess(primary);
            try (Connection second = standby.connect()) {
                says(3, "found a standby", cli.run("follow", standby.url()));
                while (version() >= 17
                        && PostgresProcess.query(second, "SELECT 1 FROM pg_replication_slots WHERE NOT temporary")
                                .isEmpty()) {
                    query("SELECT pg_log_standby_snapshot(); UPDATE t SET v = 'x'");
                    sync("t");
                }
                standby.await("pg_last_wal_replay_lsn() >= '" + query("SELECT pg_current_wal_flush_lsn()") + "'");
                PostgresProcess.query(second, "SELECT pg_promote(true, 500)");
                if (losesChanges) {
                    query("INSERT INTO t VALUES (4, 'lost')");
                    sync("t");
                }
            } finally {
                postgres = standby;
            }
        }
        reconnect();
        if (losesChanges || version() < 17) {
            assertGap(losesChanges ? "has failed over" : "is missing");
        } else {
            query("UPDATE t SET v = 'after'");
            sync("t");
        }
    }

    @Test
    void tablesComeAndGoAndRemovalLeavesNothing() throws Exception {
        sync("t");
        query("CREATE TABLE u (LIKE t INCLUDING ALL); INSERT INTO u TABLE t");
        sync("u");
        says(0, "Stopped following [public.u]", follow("--remove -t u"));
        query("DELETE FROM u WHERE id = 1");
        String end = query("SELECT pg_current_wal_flush_lsn()");
        says(0, "Recorded 0", follow("--once"));
        postgres.await("(SELECT confirmed_flush_lsn >= '" + end + "' FROM pg_replication_slots)");
        sync("u");
        has("stopped following [public.u]", recorded("gap"));
        query("INSERT INTO u VALUES (8, 'last'); DROP TABLE u");
        says(0, "Stopped following", follow("--remove -t u"));
        has("last", records(client, "public.u"));
        query("INSERT INTO t VALUES (8, 'last')");
        says(2, "lose the pending changes", follow("--remove --url http://127.0.0.1:" + Ports.reserve()));
        says(0, "Removed the slot and the publication", follow("--remove"));
        has("last", records(client, "public.t"));
        has("stopped following [public.t]", recorded("gap"));
        assertEquals("", query(LEFT_BEHIND));
    }

    @Test
    @Tag("full")
    void shardsTakeTheLargestBatches() throws Exception {
        stopServer();
        serve("shards", Map.of("server.port", Integer.toString(Ports.reserveForMember()), "cluster.shards", "3"));
        sync("t");
        query("INSERT INTO t SELECT i, repeat('x', 580) FROM generate_series(4, 10100) i");
        query("UPDATE t SET v = 'x' WHERE id < 30");
        query("UPDATE t SET id = -id WHERE id < 20");
        sync("t");
        erase("public.t", "25");
        query("UPDATE t SET v = 'y' WHERE id < 30");
        says(1, "took 28 changes", follow("--check"));
        says(0, "was erased", follow("--once"));
        says(0, "10,099 rows in 1 table, except for 1 erased row", follow("--check"));
    }
}
