package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Example;
import io.blockdb.client.Key;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.testing.Program;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** {@code follow --authors} gives each change an author, and does the application no harm. */
@Tag("gate")
class FollowTriggerTest extends FollowFixture {

    private static final String BY_HAND = "/ann#database login";
    private static final String PAGE = "docs/data/follow-authors.md";
    private static final String EMIT = " EXECUTE ON FUNCTION pg_logical_emit_message";

    /** Three requests on one connection, and then a job outside of any request. */
    private static final String DJANGO_APPLICATION = """
        import sys, django
        from django.conf import settings
        settings.configure(
            DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "ann",
                                   "HOST": "127.0.0.1", "PORT": sys.argv[1]}},
            INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes"], ROOT_URLCONF="__main__",
            MIDDLEWARE=["__main__.log_in", "__main__.name_the_user"], SECRET_KEY="test", ALLOWED_HOSTS=["*"])
        django.setup()
        from django.contrib.auth.models import AnonymousUser, User
        from django.http import HttpResponse
        from django.test import Client
        from django.urls import path

        def log_in(get_response):
            def middleware(request):
                request.user = User(username=request.GET["user"]) if "user" in request.GET else AnonymousUser()
                return get_response(request)
            return middleware

        def edit(request, divisor):
            connection.cursor().execute("UPDATE t SET v = v || '!' WHERE id = 1")
            return HttpResponse(1 / divisor)

        urlpatterns = [path("<int:divisor>", edit)]
        for address in ["/1", "/0?user=failing", "/1?user=o'brien"]:
            Client(raise_request_exception=False).get(address)
        edit(None, 1)
        """;

    @BeforeAll
    void createLogins() throws Exception {
        try (Connection admin = postgres.connect()) {
            PostgresProcess.query(
                    admin,
                    "CREATE ROLE staff; CREATE USER bob REPLICATION IN ROLE staff PASSWORD '" + PostgresProcess.PASSWORD
                            + "'; GRANT CREATE ON DATABASE postgres TO bob");
        }
    }

    private CliHarness.Result followAsBob(String options) {
        return cli.run(("follow " + postgres.url().replace("//ann", "//bob") + " " + options).split(" "));
    }

    private void asBob(String statements) throws Exception {
        try (Connection bob =
                DriverManager.getConnection(sql.getMetaData().getURL(), "bob", PostgresProcess.PASSWORD)) {
            PostgresProcess.query(bob, statements);
        }
    }

    /** The authors of a row's entries, without marks, and without the entries of nobody. */
    private List<String> authors(String table, int id) {
        List<String> authors = new ArrayList<>();
        client.history(Key.of("public." + table, Integer.toString(id)))
                .forEach(each -> authors.add(each.author().replaceFirst("[ #]\\| may include.*", "")));
        authors.removeIf(author -> author.isEmpty() || author.startsWith(OWN));
        return authors;
    }

    private String installed() throws Exception {
        return query(
                        "SELECT tgrelid::regclass::text FROM pg_trigger WHERE NOT tgisinternal UNION SELECT 'schema' FROM pg_namespace WHERE nspname = '"
                                + SLOT + "' ORDER BY 1")
                .replace('\n', ' ');
    }

    private void obey(CliHarness.Result refusal) throws Exception {
        says(2, "Let an admin run", refusal);
        for (String line :
                refusal.err().lines().filter(each -> each.startsWith("  ")).toList()) {
            query(line);
        }
    }

    private static String set(String user) {
        return "SET LOCAL \"blockdb.user\" = '" + user + "';";
    }

    @Test
    void theSettingOrElseTheLoginIsTheAuthor() throws Exception {
        query("GRANT ALL ON SCHEMA public TO staff; ALTER TABLE t OWNER TO staff");
        says(0, "Recorded", followAsBob("--once -t t"));
        assertEquals("", installed());
        says(0, "names the authors of public.t", followAsBob("--once --authors"));
        String edit = "UPDATE t SET v = v || '!' WHERE id = 1;";
        asBob("SET ROLE staff;" + edit);
        query("BEGIN;" + set("eve#EXT#") + edit + "COMMIT");
        query("BEGIN; SAVEPOINT s;" + set("undone") + edit + "ROLLBACK TO s;" + edit + "COMMIT");
        query("BEGIN;" + set("overruled") + edit + HistoryOracle.by("cy") + "COMMIT");
        String xid = query("SELECT xmin FROM t WHERE id = 1");
        query("BEGIN; SET LOCAL session_replication_role = replica;" + edit + "COMMIT");
        query("BEGIN; DELETE FROM t WHERE id = 2;" + set("ann") + edit + "COMMIT");
        says(0, "name different users", follow("--once"));
        sync("t");
        assertEquals(
                List.of(
                        "/bob#database login",
                        "/eve%23EXT%23",
                        BY_HAND,
                        "/cy#overrules another user",
                        BY_HAND,
                        "/several users"),
                authors("t", 1));
        recorded("commit").stream().skip(1).forEach(record -> has("\"logins\":[\"ann\"]", record));
        List<String> overruled = recorded("commit").stream()
                .filter(record -> record.contains("overruled_users"))
                .toList();
        assertEquals(1, overruled.size());
        says(0, "overruled_users: [\"overruled\"]", follow("--show " + xid));
        says(1, "whose author overrules another user", cli.run("log", "--author", "overruled"));
        says(0, "\"xid\":" + xid, cli.run("log", "--reference", "overrules another user"));
        String shown = shown("t", 1);
        has("users: 'ann (database login)'\n-{\"id\":2", shown);
        has("users: 'ann'\n-v", shown);
        says(0, "bob", cli.run("find", "postgres_transactions", "--where", "logins = \"bob\""));
        says(0, "found 1 entry", cli.run("log", "--author", "bob", "--reference", "database login"));
    }

    private String shown(String table, int id) throws Exception {
        return follow("--show " + query("SELECT xmin FROM " + table + " WHERE id = " + id))
                .out();
    }

    @Test
    void aChangeWithoutItsTriggerHasAnUnknownUser() throws Exception {
        query("CREATE TABLE u (id int PRIMARY KEY); CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id)");
        says(0, "Recorded", follow("--once --authors --schema public"));
        query("ALTER TABLE u DISABLE TRIGGER ALL; CREATE TABLE fresh PARTITION OF p DEFAULT");
        for (String table : List.of("u", "fresh")) {
            String edits = "BEGIN;" + set("bob") + "UPDATE t SET v = v || '!' WHERE id = %d;" + set("carl")
                    + "INSERT INTO " + table + " VALUES (%<d); COMMIT";
            query(edits.formatted(1));
            query(edits.formatted(99));
        }
        query("BEGIN;" + set("bob") + "DELETE FROM t WHERE id = 2; CREATE TABLE late (id int PRIMARY KEY);"
                + set("carl") + "INSERT INTO late VALUES (1); COMMIT");
        says(0, "the user of a change is unknown", follow("--once"));
        for (String table : List.of("u", "p")) {
            assertEquals(List.of("/several users"), authors(table, 1));
            has("users: 'bob'\n-v", shown(table, 1));
            has("users: (unknown)\n+{\"id\":1}", shown(table, 1));
            assertEquals(List.of(), authors(table, 99));
            has("users: (unknown)", shown(table, 99));
        }
        assertEquals(1, history(client, "public.late", "1").size());
        assertEquals(List.of(), authors("late", 1));
        says(1, "leaves out entries", cli.run("log", "--author", "carl"));
    }

    @Test
    void onlyAUserWhoChangesARowCounts() throws Exception {
        query("CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE gone PARTITION OF p DEFAULT");
        says(0, "Recorded", follow("--once --authors -t t -t p"));
        String nothing = "DELETE FROM t WHERE false;";
        query("BEGIN;" + nothing + set("bob")
                + "WITH moved AS (DELETE FROM t WHERE id < 3 RETURNING id) INSERT INTO gone TABLE moved;"
                + set("carl") + nothing + "COMMIT");
        query("BEGIN;" + set("bob") + nothing + set("cy") + HistoryOracle.by("cy") + "DELETE FROM t; COMMIT");
        query("DROP TABLE gone");
        sync("t", "p");
        assertEquals(List.of("/bob"), authors("t", 2));
        assertEquals(List.of("/bob"), authors("p", 2));
        assertEquals(List.of("/cy"), authors("t", 3));
    }

    @Test
    void everyWayToARowIsCovered() throws Exception {
        query("""
        CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id);
        CREATE SCHEMA other; CREATE TABLE other.root (id int PRIMARY KEY) PARTITION BY LIST (id);
        CREATE TABLE leaf PARTITION OF other.root DEFAULT;
        CREATE TABLE other.parent (id int PRIMARY KEY); INSERT INTO other.parent VALUES (1), (2), (3);
        ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES other.parent ON DELETE CASCADE""");
        says(0, "Recorded", follow("--once --authors --schema public -t leaf"));
        query("CREATE TABLE \"p'$$\" PARTITION OF p DEFAULT; CREATE TABLE late (id int PRIMARY KEY)");
        says(0, "Recorded", follow("--once"));
        for (String statement : List.of(
                "INSERT INTO \"p'$$\" VALUES (1)",
                "INSERT INTO other.root VALUES (1)",
                "DELETE FROM other.parent WHERE id = 1",
                "TRUNCATE t")) {
            query(statement);
        }
        sql.unwrap(PGConnection.class).getCopyAPI().copyIn("COPY late FROM STDIN", new StringReader("1\n"));
        says(0, "Recorded", follow("--once"));
        for (String table : List.of("p", "leaf", "late", "t")) {
            assertEquals(List.of(BY_HAND), authors(table, 1), table);
        }
        assertEquals(List.of(BY_HAND), authors("t", 2));
        says(0, "Stopped", follow("--remove -t p -t leaf"));
        assertEquals("late schema t", installed());
        says(0, "Removed", follow("--remove"));
        sync("t");
        assertEquals("", installed());
        query("DROP SCHEMA other CASCADE");
    }

    @Test
    void statusAndCheckNameATriggerThatDoesNotWork() throws Exception {
        says(0, "Recorded", follow("--once --authors -t t"));
        Map<String, String> faults = Map.of(
                "DROP TRIGGER @ ON t", "public.t is missing",
                "CREATE OR REPLACE TRIGGER @ BEFORE INSERT ON t EXECUTE FUNCTION @.name_author()",
                        "public.t is missing",
                "ALTER TABLE t DISABLE TRIGGER ALL", "public.t is disabled.",
                "ALTER TABLE t ENABLE TRIGGER ALL", "public.t is disabled for",
                "ALTER FUNCTION @.name_author() SET \"blockdb.user\" = 'bob'", "was altered");
        for (Map.Entry<String, String> fault : faults.entrySet()) {
            query(fault.getKey().replace("@", SLOT));
            says(1, fault.getValue(), follow("--status"));
            says(0, "Recorded", follow("--once --authors"));
        }
        query("ALTER TABLE t DISABLE TRIGGER ALL");
        says(0, "public.t is disabled", follow("--once"));
        says(1, "public.t is disabled", follow("--check"));
        query("CREATE TABLE u (id int PRIMARY KEY)");
        sync("u");
        says(0, "✓", follow("--check -t u"));
        says(2, "takes no table", follow("--remove --authors -t t"));
        says(0, "No table has", follow("--remove --authors"));
        query("DELETE FROM t");
        says(0, "Recorded 3", follow("--once"));
        assertEquals("", installed());
    }

    @Test
    void withoutTheRightsItPrintsTheStatements() throws Exception {
        query("GRANT USAGE ON SCHEMA public TO bob; GRANT SELECT ON t TO bob");
        says(2, "CREATE OR REPLACE TRIGGER", followAsBob("--once --authors -t t"));
        sync("t");
        CliHarness.Result refusal = followAsBob("--once --authors");
        assertEquals("", installed());
        obey(refusal);
        query("DELETE FROM t");
        says(0, "Recorded 3", followAsBob("--once --authors"));
        assertEquals(List.of(BY_HAND), authors("t", 1));
        obey(followAsBob("--remove"));
        assertEquals("", installed());
    }

    @Test
    void theFunctionOfAnotherUserIsNotUsed() throws Exception {
        asBob("CREATE SCHEMA @; CREATE FUNCTION @.name_author() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN END'"
                .replace("@", SLOT));
        CliHarness.Result refusal = follow("--once --authors -t t");
        assertEquals("schema", installed());
        obey(refusal);
        says(0, "Recorded", follow("--once --authors"));
    }

    @Test
    void noMissingRightAndNoSearchPathMakesAStatementFail() throws Exception {
        query("GRANT ALL ON SCHEMA public TO bob; GRANT ALL ON t TO bob");
        says(0, "Recorded", follow("--once --authors -t t"));
        String right = EMIT + (version() < 17 ? "(bool, text, text)" : "(bool, text, text, bool)");
        query("REVOKE" + right + " FROM PUBLIC; REVOKE ALL ON FUNCTION " + SLOT + ".name_author FROM PUBLIC");
        try {
            asBob("""
        CREATE FUNCTION current_setting(text, bool) RETURNS text RETURN 'other';
        CREATE TEMP TABLE text (); CREATE TEMP TABLE oid (); CREATE TEMP TABLE pg_lsn ();
        SET search_path = public, pg_catalog; DELETE FROM t WHERE id = 1""");
            query("ALTER FUNCTION " + SLOT + ".name_author OWNER TO bob");
            asBob("DELETE FROM t WHERE id = 2");
            obey(follow("--once --authors"));
            asBob("DELETE FROM t WHERE id = 3");
        } finally {
            query("GRANT" + right + " TO PUBLIC");
        }
        sync("t");
        assertEquals(List.of("/bob#database login"), authors("t", 1));
        assertEquals(List.of(), authors("t", 2));
        assertEquals(List.of("/bob#database login"), authors("t", 3));
    }

    @Test
    void anOpenTransactionPostponesOnlyItsTable() throws Exception {
        query("CREATE TABLE u (id int PRIMARY KEY)");
        sync("t", "u");
        try (Connection writer = postgres.connect()) {
            PostgresProcess.query(writer, "BEGIN; DELETE FROM t");
            says(2, "public.t is missing (an open transaction", follow("--once --authors"));
            assertEquals("schema u", installed());
            PostgresProcess.query(writer, "COMMIT");
        }
        says(0, "Recorded 3", follow("--once"));
        assertEquals("schema t u", installed());
    }

    @Test
    void theRecipeInSqlLeaksNoUser() throws Exception {
        query("CREATE TABLE invoices (id int PRIMARY KEY, amount numeric); INSERT INTO invoices VALUES (17, 1)");
        says(0, "Recorded", follow("--once --authors -t invoices"));
        try (PgBouncerProcess pool = new PgBouncerProcess(postgres, temp, "pool_mode = transaction")) {
            for (String request : List.of(Example.of(PAGE, "sql").get(0).text(), "DELETE FROM invoices")) {
                try (Connection application = pool.connect()) {
                    PostgresProcess.query(application, request);
                }
            }
        }
        sync("invoices");
        assertEquals(List.of("/bob", BY_HAND), authors("invoices", 17));
    }

    @Test
    void theRecipeForDjangoLeaksNoUser() throws Exception {
        String python = Program.PYTHON_WITH_DJANGO.require();
        says(0, "Recorded", follow("--once --authors -t t"));
        try (PgBouncerProcess pool = new PgBouncerProcess(postgres, temp, "pool_mode = transaction")) {
            Launched.Outcome outcome = Launched.run(Launched.prepare(
                    python,
                    "-c",
                    Example.of(PAGE, "python").get(0).text() + DJANGO_APPLICATION,
                    Integer.toString(pool.port())));
            assertEquals(0, outcome.exit(), outcome::toString);
        }
        sync("t");
        assertEquals(List.of(BY_HAND, "/o'brien", BY_HAND), authors("t", 1));
    }
}
