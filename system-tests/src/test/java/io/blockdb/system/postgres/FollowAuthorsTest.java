package io.blockdb.system.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.AsOf;
import io.blockdb.client.Key;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.DiffQuery;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** No message of a transaction is lost, and no user gets the change of another. */
@Tag("gate")
class FollowAuthorsTest extends FollowFixture {

    private static final String ANN = say("{\"user\":\"ann\"}");
    private static final String BOB = say("{\"user\":\"bob\"}");
    private static final String BOTH = "/several users";
    private static final String WARNING = "leaves out entries by 'several users'";

    @BeforeEach
    void load() throws Exception {
        sync("t");
    }

    private static String say(String message) {
        return "SELECT pg_logical_emit_message(true, 'blockdb', '" + message + "');";
    }

    private static String update(int id) {
        return "UPDATE t SET v = v || '!' WHERE id = " + id + ";";
    }

    private static String inSavepoint(String statements) {
        return "SAVEPOINT s;" + statements + "RELEASE s;";
    }

    private String author(int id) {
        List<String> authors = new ArrayList<>();
        client.history(Key.of("public.t", Integer.toString(id))).forEach(each -> authors.add(each.author()));
        return authors.get(authors.size() - 1);
    }

    /** Records a transaction, and returns its id. */
    private String commit(String statements) throws Exception {
        query("BEGIN;" + statements);
        String xid = query("SELECT pg_current_xact_id()");
        query("COMMIT");
        sync("t");
        return xid;
    }

    private String usersOfRows(String xid) {
        return follow("--show " + xid)
                .out()
                .lines()
                .filter(line -> line.startsWith("@@"))
                .map(line -> line.replaceAll(".* public.t (\\d+), entry \\d+, users:", "$1"))
                .collect(Collectors.joining("; "));
    }

    @Test
    void severalUsersShareOneBatchAndNoSearchClearsThem() throws Exception {
        says(0, "", cli.run("table", "alter", "public.t", "--proved"));
        String xid = commit(update(3) + ANN + update(1) + update(2) + BOB + "UPDATE t SET id = 4 WHERE id = 2");
        assertEquals(1, recorded("commit").size());
        assertEquals(BOTH, author(1));
        assertEquals("3 (unknown); 1 'ann'; 2 'ann', 'bob'; 4 'bob'", usersOfRows(xid));
        says(0, "messages: [{\"user\":\"ann\"},{\"user\":\"bob\"}]", follow("--show " + xid));
        says(0, "\"users\":[\"ann\",\"bob\"]", follow("--show " + xid + " --output json"));
        cli.set("HOME", temp.toString());
        for (String command : List.of("log", "diff", "diff --keys-only", "diff --count", "diff --sum id")) {
            CliHarness.Result found = search(command, "ann");
            says(1, WARNING, found);
            assertFalse(found.out().contains("a!"), command);
        }
        says(0, "\"xid\":" + xid, cli.run("log", "--author", "several users"));

        commit(ANN + "INSERT INTO t VALUES (0, 'own')");
        for (String command : List.of("diff --verified", "diff --proved")) {
            says(2, WARNING, search(command, "ann"));
            says(0, "own", search(command + " --prefix 0", "ann"));
            says(0, "a!", search(command, "several users"));
        }
        for (String question : List.of("diff", "log")) {
            String command = "evidence --question " + question + " --output " + temp.resolve(question);
            says(2, WARNING, search(command + "1.html", "ann"));
            says(0, "", search(command + "2.html --where id=0", "ann"));
            says(0, "", search(command + "3.html", "several users"));
        }
    }

    private CliHarness.Result search(String command, String author) {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        words.addAll(List.of("-t", "public.t", "--author", author));
        return cli.run(words.toArray(String[]::new));
    }

    @Test
    void theWarningOfAMiddlePageIsKept() throws Exception {
        commit(ANN + "INSERT INTO t SELECT generate_series(100000, 111000)");
        commit(ANN + BOB + update(2));
        commit(ANN + "INSERT INTO t SELECT generate_series(300000, 311000)");
        says(0, WARNING, search("log --keys-only --output jsonl", "ann"));
        says(0, WARNING, search("diff --keys-only --output jsonl", "ann"));
        has(
                WARNING,
                client.diff(
                                null,
                                AsOf.NOW,
                                DiffQuery.of(TableName.of("public.t")).by("ann"))
                        .warnings());
    }

    @Test
    void usersWhoAreNamedLateAreNotTakenForTheNextChange() throws Exception {
        assertEquals("1 (unknown), 'ann'; 2 'ann', 'bob'", usersOfRows(commit(update(1) + ANN + update(2) + BOB)));
    }

    @Test
    void aNameInASavepointPrecedesTheNextChange() throws Exception {
        assertEquals("1 'ann'; 2 'bob'", usersOfRows(commit(ANN + update(1) + inSavepoint(BOB) + update(2))));
        assertEquals(
                "3 (unknown); 1 'ann'; 2 'bob'",
                usersOfRows(commit(update(3) + ANN + update(1) + inSavepoint(BOB) + update(2))));
    }

    @Test
    void randomSavepointsMoveNoRowToAnotherUser() throws Exception {
        long seed = Long.getLong("blockdb.seed", 1);
        Random random = new Random(seed);
        query("CREATE FUNCTION run(statement text) RETURNS void LANGUAGE plpgsql AS"
                + " 'BEGIN EXECUTE statement; EXCEPTION WHEN division_by_zero THEN NULL; END'");
        Map<String, String> expected = new HashMap<>();
        int id = 10;
        for (int transaction = 0; transaction < 40; transaction++) {
            query("BEGIN");
            for (String user : List.of("ann", "bob", "cy")) {
                query(nest(random, say("{\"user\":\"" + user + "\"}")));
                int from = id;
                for (int left = 1 + random.nextInt(4); left > 0; left--) {
                    expected.put(Integer.toString(id++), user);
                }
                String insert = "INSERT INTO t SELECT generate_series(" + from + ", " + (id - 1) + ")";
                switch (random.nextInt(3)) {
                    case 0 -> copy(from, id, "v");
                    case 1 -> query(nest(random, insert + " ON CONFLICT DO NOTHING;"));
                    default -> query(nest(random, insert + ";"));
                }
            }
            query("COMMIT");
        }
        sync("t");
        assertEquals(expected, listedUsers(), "seed " + seed);
    }

    private static String nest(Random random, String statement) {
        return switch (random.nextInt(6)) {
            case 0 -> inSavepoint(nest(random, statement));
            case 1 -> "SAVEPOINT unreleased;" + nest(random, statement);
            case 2 -> nest(random, statement) + inSavepoint(BOB + update(1) + "ROLLBACK TO s;");
            case 3 -> "SELECT run($$" + statement + "$$);";
            default -> statement;
        };
    }

    private void copy(int from, int to, String value) throws Exception {
        StringBuilder rows = new StringBuilder();
        for (int id = from; id < to; id++) {
            rows.append(id).append('\t').append(value).append('\n');
        }
        sql.unwrap(PGConnection.class)
                .getCopyAPI()
                .copyIn("COPY t (id, v) FROM STDIN", new StringReader(rows.toString()));
    }

    /** The users that the records list for each key. */
    private Map<String, String> listedUsers() throws Exception {
        Map<String, String> users = new HashMap<>();
        for (String json : recorded("commit")) {
            for (ResponseFields user :
                    ResponseFields.parse(json.getBytes(UTF_8)).objectsIfAny("users", each -> each)) {
                for (String key : user.object("rows").items("public.t", String.class)) {
                    users.merge(key, user.text("user", ""), (one, other) -> one + ", " + other);
                }
            }
        }
        return users;
    }

    /** These rows share a page and an LSN, and their text has 2 MB. A relation precedes them. */
    @Test
    void aNamePrecedesAllRowsOfALongCopy() throws Exception {
        query("ALTER TABLE t ADD n numrange DEFAULT 'empty'; ALTER TABLE t ALTER n SET DEFAULT numrange(0, 1e50000)");
        sync("t");
        query("BEGIN;" + ANN + inSavepoint(BOB));
        copy(10, 50, "v");
        query("COMMIT");
        sync("t");
        assertEquals(Collections.nCopies(40, "bob"), List.copyOf(listedUsers().values()));
    }

    @Test
    void anEmptyUserEndsAClaimButIsNotAnotherUser() throws Exception {
        for (String nobody : List.of("{\"user\":null}", "{\"user\":\"\"}")) {
            String changes = ANN + say("{}") + update(1) + say(nobody) + update(2);
            says(0, "messages: [{\"user\":\"ann\"},{}," + nobody + "]", follow("--show " + commit(changes)));
            assertEquals("/ann", author(2));
            assertEquals("1 'ann'; 2 (unknown); 3 'bob'", usersOfRows(commit(changes + BOB + update(3))));
        }
    }

    @Test
    void messagesThatAreNotTransactionalCauseOneWarning() throws Exception {
        query("SELECT pg_logical_emit_message(false, 'other', '');" + update(1));
        assertFalse(follow("--once").err().contains("Pass true"));
        for (int id = 1; id <= 3; id++) {
            query(ANN.replace("true", "false") + update(id));
        }
        String warnings = follow("--once").err();
        assertEquals(
                1, warnings.lines().filter(line -> line.contains("Pass true")).count(), warnings);
        assertEquals(4, recorded("commit").size());
    }

    @Test
    void theErrorForTheIdOfASavepointLeadsToItsTransaction() throws Exception {
        String xid = commit(inSavepoint(update(1)));
        CliHarness.Result refused = follow("--show " + query("SELECT xmin FROM t WHERE id = 1"));
        says(1, "savepoint", refused);
        String advice = refused.err().replaceAll("(?s).*run: |'", "").strip();
        String command = advice.replace("SCHEMA.TABLE", "public.t").replace("KEY", "1");
        says(0, "\"xid\":" + xid, cli.run(command.split(" ", 6)));
    }

    @Test
    void aTruncationBelongsToItsUser() throws Exception {
        String xid = commit(ANN + update(1) + "DELETE FROM t WHERE id = 2;" + BOB + "TRUNCATE t");
        assertEquals("1 'ann', 'bob'; 2 'ann'; 3 'bob'", usersOfRows(xid));
        assertEquals(BOTH + "#| may include a migration", author(3));
    }

    @Test
    void anInvalidNameKeepsItsRows() throws Exception {
        String xid = commit(
                say("{\"user\":\"a#b\"}") + update(1) + say("{\"user\":\"\\ud800\"}") + update(3) + BOB + update(2));
        has("1 'a#b'; 3 '", usersOfRows(xid));
        says(1, WARNING, search("log", "a#b"));
    }

    /** Each kind of message passes through the temporary file. */
    @Test
    void aUserAtTheEndOfALargeTransactionGetsAllItsParts() throws Exception {
        query("CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE u (m mood, id int PRIMARY KEY, long text, n int);"
                + "CREATE TABLE w AS TABLE t; ALTER TABLE w ADD PRIMARY KEY (id); INSERT INTO u VALUES ('sad', 1, "
                + LONG + ")");
        sync("u", "w");
        String rows = "INSERT INTO t SELECT generate_series(%d, %d), repeat('ë', 50000);";
        commit(rows.formatted(4, 60) + "UPDATE u SET id = 2; TRUNCATE w;" + rows.formatted(61, 120) + ANN
                + say("{\"reason\":\"x\"}"));
        sync("u", "w");
        assertEquals(2, recorded("commit").size());
        assertEquals("/ann#| may include a migration", author(4));
        assertEquals("/ann", author(120));
        assertEquals(1, history(client, "public.u", "2").size());
    }

    @Test
    void aResumedTransactionKeepsItsAuthorAndUsers() throws Exception {
        says(0, "", cli.run("table", "alter", "public.t", "--require", "id > 0"));
        query("BEGIN;" + ANN + "INSERT INTO t SELECT generate_series(4, 10100);" + inSavepoint(BOB)
                + "INSERT INTO t VALUES (0); COMMIT");
        says(2, "refuses", follow("--once"));
        assertEquals(BOTH, author(4));
        says(0, "", cli.run("table", "alter", "public.t", "--require", ""));
        sync("t");
        assertEquals(BOTH, author(0));
        has("\"users\":[{\"user\":\"ann\"", recorded("commit").get(1));
        has(
                "\"10100\"]}},{\"user\":\"bob\",\"rows\":{\"public.t\":[\"0\"]}}]",
                recorded("commit").get(1));
    }

    @Test
    void moreMessagesThanARecordHoldsAreAllKept() throws Exception {
        String flood = "SELECT pg_logical_emit_message(true, 'blockdb', json_build_object('user', 'u' || i, 'why',"
                + " repeat('x', 60000))::text) FROM generate_series(1, 100) i;";
        commit(flood);
        assertEquals(List.of(), recorded("commit"));
        commit(flood + update(1));
        String records = recorded("commit").toString();
        for (int user = 1; user <= 100; user++) {
            assertTrue(records.contains("{\"user\":\"u" + user + "\",\"why\""), "u" + user);
        }
    }

    @Test
    void aGuestIsFoundByTheRealName() throws Exception {
        String guest = "eve_example.com#EXT#@corp.example";
        says(0, "", cli.run("table", "alter", "public.t", "--proved"));
        commit(say("{\"user\":\"" + guest + "\"}") + update(1));
        cli.set("HOME", temp.toString());
        for (String command : List.of("log", "diff", "diff --verified", "diff --proved")) {
            says(0, "a!", search(command, guest));
        }
        for (String question : List.of("diff", "log")) {
            String file = temp.resolve(question + ".html").toString();
            says(0, "", search("evidence --question " + question + " --output " + file, guest));
            String key = cli.run("key").out().strip();
            says(
                    0,
                    "eve_example.com%23EXT%23@corp.example",
                    cli.run(
                            "check",
                            file,
                            "--key",
                            key,
                            "-o",
                            "jsonl",
                            "--question",
                            question,
                            "--table",
                            "public.t",
                            "--author",
                            guest));
        }
    }

    private List<String> tablesInLog() {
        return Pattern.compile("(?m)^(\\S+) .*\n@@")
                .matcher(cli.run("log").out())
                .results()
                .map(found -> found.group(1))
                .distinct()
                .toList();
    }

    @Test
    void theLogShowsGapsAndForeignWritesButNoBookkeeping() throws Exception {
        for (String user : List.of(ANN, BOB, ANN, BOB)) {
            query(user + update(1));
        }
        sync("t");
        assertEquals(List.of("public.t"), tablesInLog());
        says(0, "Removed", follow("--remove"));
        assertEquals(List.of("postgres_transactions", "public.t"), tablesInLog());
        says(
                0,
                "",
                cli.run(
                        "put",
                        "position",
                        records(client, "postgres_position").get("position"),
                        "-t",
                        "postgres_position"));
        assertEquals("postgres_position", tablesInLog().get(0));
    }
}
