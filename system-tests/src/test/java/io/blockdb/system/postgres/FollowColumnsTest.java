package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.Key;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code --exclude}, {@code --columns} and {@code --hash-key}. Each value that must stay out has the word HIDDEN. */
@Tag("gate")
class FollowColumnsTest extends FollowFixture {

    @BeforeEach
    void createUsers() throws Exception {
        query("""
                CREATE TABLE users (id int PRIMARY KEY, nick text, password text, mail text);
                INSERT INTO users VALUES (1, 'a', 'HIDDEN', 'm'), (2, 'b', 'HIDDEN', 'm')""");
    }

    private void once(String options) {
        says(0, "Recorded", follow("--once " + options));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DEFAULT --exclude users.password",
                "FULL --exclude users.password",
                "FULL --columns users.id,nick,mail"
            })
    void aColumnStaysOutThroughMigrations(String variant) throws Exception {
        String options = "-t users " + variant.split(" ", 2)[1];
        query("ALTER TABLE users REPLICA IDENTITY " + variant.split(" ", 2)[0]);
        once(options);
        query("UPDATE users SET nick = 'VISIBLE', password = 'HIDDEN' || " + LONG + " WHERE id = 1");
        once("");
        assertEquals(
                "{\"id\":1,\"nick\":\"VISIBLE\",\"mail\":\"m\"}",
                records(client, "public.users").get("1"));
        // The follower sees none of these steps. In the end, the secret has the name and the place of another column.
        for (String step : List.of(
                "RENAME password TO x",
                "DROP nick",
                "RENAME x TO nick",
                "ADD later int DEFAULT 1",
                "RENAME TO people")) {
            query("UPDATE users SET mail = mail || '+'; ALTER TABLE users " + step);
        }
        query("INSERT INTO people VALUES (3, 'HIDDEN', 'new'); DELETE FROM people WHERE id = 2");
        once(options);
        says(0, "✓", follow("--check"));
        has("{\"id\":3,\"mail\":\"new\"", records(client, "public.users"));
        query("UPDATE people SET mail = 'last'; ALTER TABLE people RENAME nick TO y; UPDATE people SET mail = 'gone'");
        query("DROP TABLE people; CREATE TABLE users (mail text, password text, id int PRIMARY KEY)");
        query("INSERT INTO users VALUES ('again', 'HIDDEN', 9)");
        once(options);
        assertEquals(Map.of("9", "{\"mail\":\"again\",\"id\":9}"), records(client, "public.users_2"));
        says(0, "Removed", follow("--remove"));
        once("-t users");
        assertLedger("VISIBLE", true);
        assertLedger("HIDDEN", false);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--exclude users.nr", "--columns users.id,nick,mail"})
    void aRebuiltTableWaitsIfAnExcludedColumnMayHaveAnotherName(String cure) throws Exception {
        String options = "-t users --exclude users.password";
        once(options);
        query("""
                ALTER TABLE users RENAME password TO nr; CREATE TABLE x (LIKE users INCLUDING ALL);
                INSERT INTO x TABLE users; DROP TABLE users; ALTER TABLE x RENAME TO users""");

        says(0, "may have them under other names", follow("--once " + options));
        says(1, "Waiting: public.users: it replaces a table whose columns [password]", follow("--status"));
        query("UPDATE users SET nick = 'VISIBLE'");
        once(options + " " + cure);

        assertLedger("VISIBLE", true);
        assertLedger("HIDDEN", false);
    }

    @ParameterizedTest
    @ValueSource(strings = {"pay", "pay1"})
    void aDetachedPartitionWaitsAfterARename(String renamed) throws Exception {
        query("""
                DROP TABLE users; CREATE TABLE pay (id int PRIMARY KEY, salary text) PARTITION BY LIST (id);
                CREATE TABLE pay1 PARTITION OF pay DEFAULT; INSERT INTO pay VALUES (1, 'HIDDEN')""");
        once("--schema public --exclude pay.salary");
        query("ALTER TABLE pay DETACH PARTITION pay1; ALTER TABLE " + renamed + " RENAME salary TO gross");

        says(0, "public.pay1 looks like a copy of public.pay", follow("--once"));

        assertLedger("HIDDEN", false);
    }

    @Test
    void aListLeavesOutFutureColumnsUntilItNamesThem() throws Exception {
        once("-t users --columns public.users.id,nick");
        query("ALTER TABLE users ADD copy text; UPDATE users SET copy = password");
        once("");
        once("--columns users.id,nick --columns users.mail");
        assertEquals(
                "{\"id\":1,\"nick\":\"a\",\"mail\":\"m\"}",
                records(client, "public.users").get("1"));
        says(1, "Left out: public.users: password, copy", follow("--status"));
        assertLedger("HIDDEN", false);
    }

    @Test
    void excludingAColumnLaterRepairsTheRecordedRows() throws Exception {
        says(0, "the columns [password] of public.users may hold secrets", follow("--once -t users"));
        says(0, "repaired 2 rows", follow("--once --exclude users.password"));
        assertEquals(
                "{\"id\":1,\"nick\":\"a\",\"mail\":\"m\"}",
                records(client, "public.users").get("1"));
        query("ALTER TABLE users ADD api_key text");
        says(0, "the new columns [api_key]", follow("--once"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--exclude public.t.k", "--columns public.t.id,v,k"})
    void aNewSecretWaitsForTheOperator(String decision) throws Exception {
        Path metrics = temp.resolve("follow.prom");
        once("-t t");
        query("ALTER TABLE t ADD api_key text; UPDATE t SET api_key = 'HIDDEN', v = 'VISIBLE'");
        says(0, "[api_key] of public.t may hold secrets, and are left out", follow("--once -t t"));
        query("ALTER TABLE t RENAME api_key TO k; UPDATE t SET v = 'later'");
        once("--metrics-file " + metrics);
        has("waiting_tables{follower=\"postgres\"} 1", Files.readString(metrics));
        says(1, decision, follow("--status"));
        says(0, "Waiting: public.t", follow("--check"));
        assertLedger("VISIBLE", true);
        assertLedger("HIDDEN", false);
        once(decision);
        says(1, "\"waiting\":[]", follow("--status -o json"));
        assertLedger("HIDDEN", decision.startsWith("--columns"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALTER TABLE t DROP token",
                "DROP TABLE t",
                "ALTER TABLE t DROP v",
                "DROP TABLE t; CREATE TABLE t AS SELECT 1 id, '' token, 'HIDDEN' secret; ALTER TABLE t ADD PRIMARY KEY (id)"
            })
    void aNewSecretStaysOutWhateverFollowsInTheBacklog(String migration) throws Exception {
        once("-t t");
        query("ALTER TABLE t ADD token text; INSERT INTO t VALUES (4, 'd', 'HIDDEN')");
        query(migration);
        says(0, "and are left out", follow("--once"));
        has("\"id\":4", history(client, "public.t", "4"));
        assertLedger("HIDDEN", false);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "RENAME token TO k",
                "RENAME token TO k; ALTER TABLE t ADD token text",
                "DROP k; ALTER TABLE t RENAME token TO k"
            })
    void aNewSecretThatIsRenamedInTheBacklogWaitsUnderItsNewName(String migration) throws Exception {
        query("ALTER TABLE t ADD " + (migration.startsWith("DROP") ? "k" : "other") + " text");
        once("-t t");
        query("ALTER TABLE t ADD token text; INSERT INTO t (id, v, token) VALUES (4, 'VISIBLE', 'HIDDEN')");
        query("ALTER TABLE t " + migration);
        says(0, "--exclude public.t.k", follow("--once"));
        has("VISIBLE", records(client, "public.t").get("4"));
        assertLedger("HIDDEN", false);
        once("--columns t.id,v,k");
        assertLedger("HIDDEN", true);
    }

    @Test
    void aFollowerOfAnEarlierReleaseOnlyWarnsOfANewSecret() throws Exception {
        once("-t t");
        Key source = Key.of("postgres_position", "source");
        client.put(source, client.get(source).orElseThrow().text().replaceFirst(",\"options\":\\[.*?]", ""));
        query("ALTER TABLE t ADD token text DEFAULT 'VISIBLE'");
        says(0, "may hold secrets, and are recorded in the ledger", follow("--once -t t"));
        assertLedger("VISIBLE", true);
    }

    @Test
    void mistakesChangeNothing() throws Exception {
        says(2, "did you mean password?", follow("--once -t users --exclude users.pasword"));
        says(2, "public.user, which is not captured", follow("--once -t users --exclude user.password"));
        says(2, "expected SCHEMA.TABLE.COLUMN", follow("--once -t users --exclude password"));
        says(2, "expected SCHEMA.TABLE.COLUMN", follow("--once -t users --exclude users.password,"));
        says(2, "add --hash-key public.users", follow("--once -t users --exclude users.id"));
        says(2, "add --hash-key public.users", follow("--once -t users --columns users.nick"));
        says(2, "needs --secret-file", follow("--once -t users --hash-key users"));
        says(2, "does not exist", follow("--once -t users --secret-file " + temp.resolve("none")));
        says(
                2,
                "expected 32 to",
                follow("--once -t users --secret-file " + Files.writeString(temp.resolve("s"), "abc")));
        says(2, "does not accept column options", follow("--remove --exclude users.password"));
        assertEquals("", query("SELECT pubname FROM pg_publication"));
        assertLedger("public.users", false);
    }

    @Test
    void aKeyThatBecomesAnExcludedColumnIsNotWritten() throws Exception {
        once("-t users --exclude users.password");
        query(
                "UPDATE users SET password = password || id; ALTER TABLE users DROP CONSTRAINT users_pkey, ADD PRIMARY KEY (password)");
        query("INSERT INTO users VALUES (3, 'c', 'HIDDEN3', 'm')");
        says(2, "has a column that is left out", follow("--once"));
        says(1, "Problem: the comparison of public.users is halted", follow("--status"));
        assertEquals(2, follow("--check").exit());
        assertLedger("HIDDEN", false);
    }

    @Test
    void keysAreHashedWithOneSecret() throws Exception {
        String text = "0123456789abcdef".repeat(2);
        String secret = " --secret-file " + Files.writeString(temp.resolve("secret"), text + "\n");
        String other = " --secret-file " + Files.writeString(temp.resolve("other"), text + "!");
        query("CREATE TABLE sessions (sid text PRIMARY KEY, n int); INSERT INTO sessions VALUES ('HIDDEN1', 1)");
        once("-t sessions -t t --hash-key sessions" + secret);
        query("ALTER TABLE sessions REPLICA IDENTITY FULL; INSERT INTO sessions VALUES ('HIDDEN2', 2)");
        query("ALTER TABLE sessions RENAME sid TO s; UPDATE sessions SET s = 'HIDDEN3' WHERE n = 2");
        query("DELETE FROM sessions WHERE n = 2");
        for (String task : List.of("--once", "--check", "--remove")) {
            says(2, "but the command names none", follow(task));
            says(2, "but --secret-file has", follow(task + other));
        }
        once(secret.strip());
        // From: printf %s HIDDEN1 | openssl dgst -sha256 -hmac SECRET
        assertEquals(
                Map.of("752b7330e8c18f7686e497a1ba326a5dba104ab263ee733361ddfebb910f5ec6", "{\"n\":1}"),
                records(client, "public.sessions"));
        says(0, "✓", follow("--check" + secret));
        CliHarness.Result late = follow("--once --hash-key t" + secret);
        says(2, "comes too late", late);
        assertFalse(late.err().contains(text));
        assertLedger("HIDDEN", false);
        assertLedger(text, false);
    }
}
