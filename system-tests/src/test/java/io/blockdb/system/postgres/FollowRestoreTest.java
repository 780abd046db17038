package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.Key;
import io.blockdb.system.fixtures.PostgresProcess;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The choice of columns after PostgreSQL is restored. Each value that must stay out has the word HIDDEN. */
@Tag("gate")
class FollowRestoreTest extends FollowFixture {

    private static final String LIST = "--columns users.id,nick";
    private static final String EXCLUSION = "--exclude users.illness";
    private static final String WAITS = "is not captured yet";

    @BeforeEach
    void createUsers() throws Exception {
        query("""
                CREATE TABLE users (id int PRIMARY KEY, fax text, nick text, illness text); ALTER TABLE users DROP fax;
                INSERT INTO users VALUES (1, 'a', 'HIDDEN')""");
    }

    private void once(String options) {
        CliHarness.Result result = follow("--once " + options);
        says(0, "Recorded", result);
        assertFalse(result.err().contains(WAITS) || result.err().contains("--columns names"), result.err());
    }

    private void alter(String steps) throws Exception {
        query("ALTER TABLE users " + steps.replace(";", "; ALTER TABLE users"));
    }

    private void assertUser(String members) throws Exception {
        assertLedger("HIDDEN", false);
        assertEquals(
                "{\"id\":1," + members.replace('\'', '"') + "}",
                records(client, "public.users").get("1"));
    }

    private String dump(String option) throws Exception {
        String file = temp.resolve("dump").toString();
        postgres.client("pg_dump", "-Fc", option, "-f", file);
        return file;
    }

    /** Replaces the database by its dump, in the same server. */
    private void restore(String option) throws Exception {
        String dump = dump(option);
        awaitIdleSlots();
        try (Connection other = DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:" + postgres.port() + "/template1", "ann", PostgresProcess.PASSWORD)) {
            PostgresProcess.query(other, "DROP DATABASE postgres (FORCE)");
            PostgresProcess.query(other, "CREATE DATABASE postgres");
        }
        postgres.client("pg_restore", dump, "-d");
        reconnect();
    }

    private void moveToNewServer() throws Exception {
        String dump = dump("--no-owner");
        postgres.close();
        postgres = new PostgresProcess();
        postgres.client("pg_restore", dump, "-d");
        reconnect();
    }

    @Test
    void equalTableOidsInANewServerDoNotImplyEqualColumnNumbers() throws Exception {
        String ids = "SELECT 't'::regclass::oid, 'users'::regclass::oid";
        moveToNewServer();
        String before = query(ids);
        alter("DROP nick, DROP illness, ADD nick text DEFAULT 'a'");
        query("ALTER TABLE t DROP v, ADD note text, ADD v text; UPDATE t SET note = 'HIDDEN', v = 'v'");
        once("--schema public --exclude t.note " + LIST);
        alter("ADD b text, ADD illness text; ALTER nick DROP DEFAULT");
        query("UPDATE users SET illness = 'HIDDEN'");

        moveToNewServer();
        assertEquals(before, query(ids));
        once("--repair");

        assertUser("'nick':'a'");
        assertEquals("{\"id\":1,\"v\":\"v\"}", records(client, "public.t").get("1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"database", "table", "removed"})
    void aRenamedColumnOfAListStaysRecorded(String kind) throws Exception {
        String options = "-t users " + LIST;
        once(options);
        alter("RENAME nick TO alias");
        once(options);
        if (kind.equals("removed")) {
            says(0, "Removed", follow("--remove"));
        }
        for (String value : List.of("b", "c")) {
            if (kind.equals("table")) {
                postgres.client("pg_restore", "--clean", dump("--table=users"), "-d");
            } else {
                restore("--no-owner");
            }
            once(options + (kind.equals("table") ? "" : " --repair"));
            query("UPDATE users SET alias = '" + value + "'");
            once(options);
            assertUser("'alias':'" + value + "'");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                EXCLUSION + "| RENAME illness TO x | --exclude users.x | 'nick':'a'",
                EXCLUSION + "| RENAME illness TO x; ADD illness text | --exclude users.x | 'nick':'a'",
                LIST + "| RENAME nick TO x | --columns users.id,x | 'x':'a'",
                LIST + "| RENAME nick TO x; RENAME illness TO nick | --columns users.id,x | 'x':'a'"
            })
    void aTableWaitsAfterARenameThatTheFollowerHasNotSeen(String choice, String steps, String cure, String record)
            throws Exception {
        once("-t t -t users " + choice);
        alter(steps);
        restore("--no-owner");

        says(0, "public.users " + WAITS, follow("--once --repair " + choice));
        query("UPDATE users SET id = 1; INSERT INTO t VALUES (4, 'VISIBLE')");
        says(0, "public.users " + WAITS, follow("--once --repair " + choice));
        says(1, "Waiting: public.users", follow("--status"));
        assertLedger("VISIBLE", true);
        assertUser("'nick':'a'");

        once(cure);
        assertUser(record);
        says(0, "in 2 tables", follow("--check"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTableWaitsIfTwoColumnsHaveSwappedTheirNames(boolean wholeDatabase) throws Exception {
        once("-t users " + LIST);
        alter("RENAME nick TO x; RENAME illness TO nick; RENAME x TO illness");
        if (wholeDatabase) {
            restore("--no-owner");
        } else {
            postgres.client("pg_restore", "--clean", dump("--table=users"), "-d");
        }

        says(0, "'illness', which is left out, may have another name", follow("--once --repair " + LIST));
        once("--exclude users.nick");
        once("--columns users.id,illness");

        assertUser("'illness':'a'");
    }

    @Test
    void eachRestoreInPlaceRecordsOneGap() throws Exception {
        sync("t");
        String dump = dump("--no-owner");
        for (int restores = 1; restores <= 2; restores++) {
            query("UPDATE t SET v = 'undone' WHERE id = 1");
            postgres.client("pg_restore", "--clean", "--if-exists", dump, "-d");
            once("--repair");
            List<String> gaps = recorded("gap");
            assertEquals(
                    restores,
                    gaps.stream().filter(gap -> gap.contains("publication")).count(),
                    gaps::toString);
            says(0, "✓", follow("--check"));
        }
        assertEquals(2, recorded("commit").size());
    }

    @Test
    void aRecordedColumnThatTakesAnExcludedNameIsReported() throws Exception {
        once("-t users " + EXCLUSION);
        alter("RENAME nick TO x; RENAME illness TO nick; RENAME x TO illness");
        restore("--no-owner");
        says(0, WAITS, follow("--once --repair"));

        says(0, "[illness] of public.users are left out", follow("--once " + EXCLUSION + ",nick"));
        once("--columns users.id,illness");
        assertUser("'illness':'a'");

        alter("DROP nick; RENAME illness TO nick");
        says(0, "[nick] of public.users are left out", follow("--once"));
        once("--columns users.id,nick");
        assertUser("'nick':'a'");
    }

    @Test
    void aCopyInTheSameServerIsToldHowToGetTheSlot() throws Exception {
        once("-t users");
        awaitIdleSlots();
        query("CREATE DATABASE copy TEMPLATE postgres");
        String copy = postgres.url().replaceFirst("(?<=\\d)/postgres", "/copy");
        String[] repair = {"follow", copy, "--name", "postgres", "--once", "--repair"};
        String drop = "SELECT pg_drop_replication_slot('" + SLOT + "');";

        CliHarness.Result refused = cli.run(repair);
        says(2, "belongs to the database 'postgres'", refused);
        says(2, drop, refused);
        query(drop);

        says(0, "recorded a gap", cli.run(repair));
    }

    @Test
    void aChoiceThatIsStillRightIsConfirmedByAddingTheTableAgain() throws Exception {
        once("-t users " + EXCLUSION);
        alter("RENAME nick TO alias");
        restore("--no-publications");
        says(0, "run --remove --table public.users, and add it again", follow("--once --repair"));

        says(0, "Removed", follow("--remove -t users"));
        once("-t users");

        assertUser("'alias':'a'");
    }

    @Test
    void aRenamedTableThatIsAddedAgainKeepsItsChoiceAndItsErasures() throws Exception {
        once("--schema public " + EXCLUSION);
        alter("RENAME TO people");
        once("");
        erase("public.users", "1");
        query("ALTER TABLE people RENAME nick TO alias");
        restore("--no-owner");
        says(0, WAITS, follow("--once --repair"));
        says(0, "Stopped following", follow("--remove -t people"));
        assertEquals("t", query("SELECT tablename FROM pg_publication_tables"));

        says(2, "would come back", follow("--once -t people"));
        client.delete(Key.of("public.users", "1"));
        once("-t people");

        assertEquals(1, records(client, "public.people").size());
        assertLedger("HIDDEN", false);
    }

    @Test
    void aRemovedTableIsRefusedIfItsChoiceIsInDoubt() throws Exception {
        once("-t users " + EXCLUSION);
        says(0, "Removed", follow("--remove"));
        alter("RENAME illness TO x");
        restore("--no-owner");

        says(2, "needs a new choice", follow("--once -t users " + EXCLUSION));
        says(2, "needs a new choice", follow("--once --schema public"));
        once("-t users --exclude users.x");

        assertUser("'nick':'a'");
    }

    @Test
    void hashedKeysStayTheSame() throws Exception {
        String secret = " --secret-file " + Files.writeString(temp.resolve("secret"), "s".repeat(32));
        alter("DROP id, ADD PRIMARY KEY (illness)");
        once("-t users --hash-key users --columns users.nick" + secret);
        alter("RENAME illness TO sid; RENAME nick TO alias");
        once(secret.strip());
        var before = records(client, "public.users");

        restore("--no-owner");
        once("--repair" + secret);

        assertEquals(before, records(client, "public.users"));
        assertLedger("HIDDEN", false);
    }

    @Test
    void olderFilesGiveTheNumberOfAListedColumnToAnother() throws Exception {
        once("-t users " + LIST);
        copyData("data", "backup");
        query("SELECT pg_switch_wal(); ALTER TABLE users ADD city text");
        once(LIST + ",city");
        copyData("backup", "data");
        alter("ADD salary text DEFAULT 'HIDDEN'");

        says(0, WAITS, follow("--once --repair"));
        once(LIST);

        assertUser("'nick':'a'");
    }

    private void copyData(String from, String to) throws Exception {
        postgres.stop();
        postgres.copyData(from, to);
        postgres.start();
        reconnect();
    }

    /** Release 0.4.0 has stored such numbers after a restore. */
    @Test
    void wrongNumbersInTheStateAreDroppedOrReported() throws Exception {
        once("-t users " + LIST);
        storeListedNumbers("1,3,5");
        alter("ADD salary text DEFAULT 'HIDDEN'; RENAME nick TO alias");
        once(LIST);
        assertUser("'alias':'a'");

        storeListedNumbers("1");
        says(0, "the ledger does not get [alias, salary]", follow("--once"));
        storeListedNumbers("1,3,5");
        says(0, "the ledger also gets [alias, salary]", follow("--once"));
        once("--exclude users.salary");
        assertUser("'alias':'a'");
    }

    private void storeListedNumbers(String numbers) {
        Key key = Key.of("postgres_position", "table/public.users");
        client.put(key, client.get(key).orElseThrow().text().replaceFirst("(?<=listed_numbers\":\\[)[^]]*", numbers));
    }
}
