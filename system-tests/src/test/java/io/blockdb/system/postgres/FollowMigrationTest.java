package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.Key;
import io.blockdb.system.fixtures.PostgresProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code follow} makes of single migrations, and how it reads chunks. {@link FollowHistoryTest} mixes them at random. */
@Tag("gate")
class FollowMigrationTest extends FollowFixture {

    private static final String MARK = "| may include a migration";

    private void by(String user, String statement) throws SQLException {
        query("SELECT pg_logical_emit_message(true, 'blockdb', '{\"user\":\"" + user + "\"}'); " + statement);
    }

    /** Each entry as its user and its value, with single quotes. */
    private List<String> steps(String table, String key) {
        List<String> steps = new ArrayList<>();
        client.history(Key.of("public." + table, key))
                .forEach(each -> steps.add(((each.author().startsWith(OWN) ? "" : each.author()) + " "
                                + (each.deletion() ? "DELETED" : each.text()))
                        .replace('"', '\'')
                        .strip()));
        return steps;
    }

    private void once() {
        says(0, "Recorded", follow("--once -t t"));
    }

    @Test
    void theMigrationMarkIsAppendedToTheReferenceAndIgnoredBySearches() throws Exception {
        sync("t");
        by("eve\",\"reference\":\"T-0 " + MARK, "UPDATE t SET v = 'e' WHERE id = 3");
        once();
        query("ALTER TABLE t ALTER v TYPE text USING upper(v)");
        by("bob\",\"reference\":\"T-1", "UPDATE t SET id = 1 WHERE id = 1");
        by("carl\",\"reference\":\"" + "x".repeat(90), "DELETE FROM t WHERE id = 2");
        by("dora", "INSERT INTO t VALUES (4, 'd')");
        says(0, "REPLICA IDENTITY FULL", follow("--once"));
        assertEquals(List.of("{'id':1,'v':'a'}", "/bob#T-1 " + MARK + " {'id':1,'v':'A'}"), steps("t", "1"));
        assertEquals(List.of("{'id':2,'v':'b'}", "/carl#" + MARK + " DELETED"), steps("t", "2"));
        assertEquals(List.of("{'id':3,'v':'c'}", "/eve {'id':3,'v':'e'}", "{'id':3,'v':'E'}"), steps("t", "3"));
        assertEquals(List.of("/dora {'id':4,'v':'d'}"), steps("t", "4"));
        has("\"doubtful\":{\"public.t\":[\"1\"]}", recorded("commit"));
        says(0, "T-1 " + MARK, cli.run("diff", "-t", "public.t", "--author", "/bob#T-1"));
        says(0, "T-1 " + MARK, cli.run("history", "1", "-t", "public.t"));
        says(0, "T-1 " + MARK, cli.run("log", "--author", "/bob#T-1", "-o", "table"));
        Path receipt = Files.writeString(
                temp.resolve("receipt.json"),
                cli.run("receipt", "1", "-t", "public.t").out());
        Path key = Files.writeString(temp.resolve("key.vkey"), cli.run("key").out());
        says(0, "T-1 " + MARK, cli.run("check", receipt.toString(), "--key", key.toString()));
    }

    @Test
    void aNullableColumnRewritesNothing() throws Exception {
        sync("t");
        query("ALTER TABLE t ADD n int");
        by("bob", "UPDATE t SET v = 'x' WHERE id = 1");
        says(0, "Recorded 2 changes", follow("--once"));
        assertEquals(
                List.of("{'id':1,'v':'a'}", "{'id':1,'v':'a','n':null}", "/bob {'id':1,'v':'x','n':null}"),
                steps("t", "1"));
        says(0, "3 rows in 1 table", follow("--check"));
        says(0, "repaired 0 rows", follow("--once --repair"));
        assertEquals(List.of(), recorded("gap"));
    }

    @Test
    void renamedDroppedAndReplacedTablesNeedNoOperator() throws Exception {
        sync("t");
        query("ALTER TABLE t RENAME TO old; CREATE TABLE t (id int)");
        by("bob", "UPDATE old SET v = 'x' WHERE id = 1");
        says(0, "public.t is not captured yet", follow("--once -t t -t old"));
        assertEquals("/bob {'id':1,'v':'x'}", steps("t", "1").get(1));
        query("ALTER TABLE t ADD PRIMARY KEY (id); INSERT INTO t VALUES (7)");
        by("carl", "INSERT INTO old VALUES (4, 'last'); DROP TABLE old");
        once();
        assertEquals(List.of("/carl {'id':4,'v':'last'}"), steps("t", "4"));
        assertEquals(4, records(client, "public.t").size());
        assertEquals(1, recorded("dropped").size());
        assertEquals("{7={\"id\":7}}", records(client, "public.t_2").toString());
        assertEquals(List.of(), recorded("gap"));
        query("DROP TABLE t");
        once();
        query("CREATE TABLE t AS SELECT 8 AS id; ALTER TABLE t ADD PRIMARY KEY (id)");
        once();
        assertEquals("{8={\"id\":8}}", records(client, "public.t_2").toString());
        has("public.t was replaced", recorded("gap"));
        says(0, "1 row in 1 table", follow("--check"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"DEFAULT", "FULL"})
    @Tag("full")
    void aRenamedKeyKeepsItsRecordsAndARedefinedOneIsUsedAtOnce(String identity) throws Exception {
        query("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (v, id), REPLICA IDENTITY " + identity);
        sync("t");
        query("ALTER TABLE t RENAME id TO between_two");
        by("bob", "UPDATE t SET v = v WHERE v = 'a'");
        query("ALTER TABLE t RENAME between_two TO n");
        sync("t");
        has("/bob", steps("t", "a/1"));
        query("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (n)");
        by("carl", "UPDATE t SET v = 'x' WHERE n = 2");
        sync("t");
        has("/carl", steps("t", "2"));
        assertEquals(Set.of("1", "2", "3"), records(client, "public.t").keySet());
        assertEquals(List.of(), recorded("gap"));
    }

    @Test
    @Tag("full")
    void aTableWithoutAKeyStopsNoOther() throws Exception {
        query("CREATE TABLE u (LIKE t INCLUDING ALL)");
        sync("t", "u");
        query("ALTER TABLE t DROP CONSTRAINT t_pkey");
        by("bob", "INSERT INTO t VALUES (4, 'd'); INSERT INTO u VALUES (1, 'a')");
        says(2, "has no primary key", follow("--once"));
        assertEquals(List.of("/bob {'id':1,'v':'a'}"), steps("u", "1"));
        has("\"context\":{\"user\":\"bob\"}", recorded("gap"));
        query("ALTER TABLE t ADD PRIMARY KEY (id)");
        sync("t");
    }

    /** The stamps before and after each of these are equal, or differ only by a new label. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALTER TYPE mood ADD VALUE 'new'; COMMIT; UPDATE t SET m = 'new'; ALTER TYPE mood RENAME VALUE 'new' TO 'newer'",
                "ALTER TABLE t RENAME v TO w; UPDATE t SET m = 'sad'; ALTER TABLE t RENAME w TO v"
            })
    @Tag("full")
    void theLogShowsMigrationsThatNoStampShows(String migration) throws Exception {
        query("CREATE TYPE mood AS ENUM ('sad'); ALTER TABLE t ADD m mood");
        sync("t");
        query(migration);
        by("bob", "UPDATE t SET id = 1 WHERE id = 1");
        sync("t");
        has("/bob#" + MARK, steps("t", "1"));
    }

    @Test
    @Tag("full")
    void valuesOfChangedAndDroppedTypesAreNotInvented() throws Exception {
        query(
                "CREATE TYPE pair AS (a int, b int); CREATE DOMAIN cents AS int; ALTER TABLE t DROP v, ADD c pair, ADD d cents");
        sync("t");
        query("INSERT INTO t VALUES (4, (1, 2), 5)");
        query("ALTER TYPE pair RENAME ATTRIBUTE a TO z; ALTER TABLE t ALTER d TYPE int; DROP DOMAIN cents");
        sync("t");
        assertEquals(List.of("{'id':4,'c':'(1,2)','d':5}", "{'id':4,'c':{'z':1,'b':2},'d':5}"), steps("t", "4"));
    }

    @Test
    @Tag("full")
    void aReplacementDoesNotBringAnErasedValueBack() throws Exception {
        sync("t");
        erase("public.t", "2");
        query("ALTER TABLE t RENAME TO old; CREATE TABLE t (LIKE old INCLUDING ALL); INSERT INTO t TABLE old");
        says(0, "key '2' would come back in the new table public.t", follow("--once"));
        assertEquals(Map.of(), records(client, "public.t_2"));
    }

    @Test
    @Tag("full")
    void anOpenTransactionInAnotherDatabaseStallsNothing() throws Exception {
        sync("t");
        query("CREATE DATABASE other");
        try (Connection other = DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:" + postgres.port() + "/other", "ann", PostgresProcess.PASSWORD)) {
            PostgresProcess.query(other, "BEGIN; CREATE TABLE x ()");
            query("ALTER TABLE t ADD n int DEFAULT 7; CREATE TABLE u (LIKE t INCLUDING ALL); INSERT INTO u TABLE t");
            sync("t", "u");
        }
    }

    @Test
    @Tag("full")
    void aRepairKeepsASlotThatIsAheadOfTheLedger() throws Exception {
        sync("t");
        awaitIdleSlots();
        query("UPDATE t SET v = 'lost'");
        query("SELECT pg_replication_slot_advance('" + SLOT + "', pg_current_wal_lsn())");
        query("ALTER PUBLICATION " + SLOT + " SET (publish = 'update')");
        by("bob", "UPDATE t SET id = 1 WHERE id = 1");
        says(0, "recorded a gap", follow("--once --repair"));
        assertEquals(
                "/bob#| may include earlier changes {'id':1,'v':'lost'}",
                steps("t", "1").get(1));
        query("DELETE FROM t WHERE id = 2");
        sync("t");
    }

    /** Each table needs several chunks, by its rows or by its bytes. */
    @Test
    @Tag("full")
    void chunksFollowTheIndexOfAnyKey() throws Exception {
        query("""
                CREATE EXTENSION citext; CREATE TYPE mood AS ENUM ('z', 'a'); CREATE DOMAIN feeling AS mood;
                CREATE TYPE pair AS (a int, b text);
                CREATE TABLE c (id citext PRIMARY KEY); CREATE TABLE k (a char(3), b feeling, c pair, d float8, PRIMARY KEY (b, a, c, d));
                INSERT INTO c SELECT CASE i % 2 WHEN 0 THEN 'a''?' ELSE 'B\\' END || i FROM generate_series(1, 1500) i;
                INSERT INTO k SELECT i % 7, (enum_range(NULL::mood))[1 + i % 2], (i % 3, 'x y')::pair, 1.0 / i
                FROM generate_series(1, 6000) i;
                INSERT INTO t SELECT i, repeat('x', 900000) FROM generate_series(4, 19) i""");
        sync("c", "k", "t");
        query("ALTER TABLE k ALTER d TYPE float8 USING CASE WHEN d > 0.01 THEN -d ELSE d END");
        says(0, "repaired 198 rows of public.k", follow("--once"));
        says(0, "7,519 rows in 3 tables", follow("--check"));
    }

    /** A join with a whole catalog for each table once made this grow with the square of their number. */
    @Test
    @Tag("full")
    void stampsTakeWorkInProportionToTheirTables() throws Exception {
        int tables = 200;
        StringBuilder options = new StringBuilder("--once");
        for (int i = 0; i < tables; i++) {
            query("CREATE TABLE many" + i + " (LIKE t INCLUDING ALL)");
            options.append(" -t many").append(i);
        }
        says(0, "Recorded", follow(options.toString()));
        long before = catalogRowsRead();
        says(0, "Recorded 0", follow("--once"));
        long read = catalogRowsRead() - before;
        assertTrue(read > tables && read < 500L * tables, read + " rows");
    }

    /** A session reports its statistics when it ends, and PostgreSQL 14 takes a moment to pass them on. */
    private long catalogRowsRead() throws Exception {
        reconnect();
        postgres.await("(SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'blockdb%') = 0");
        String sessions = "(SELECT sessions FROM pg_stat_database WHERE datname = 'postgres')";
        String seen = query("SELECT " + sessions);
        reconnect();
        postgres.await(sessions + " > " + seen);
        return Long.parseLong(query("SELECT tup_returned FROM pg_stat_database WHERE datname = 'postgres'"));
    }
}
