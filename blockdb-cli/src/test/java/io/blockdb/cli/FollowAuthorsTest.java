package io.blockdb.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.client.AsOf;
import io.blockdb.client.Key;
import io.blockdb.db.DiffQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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
        query(ANN + "INSERT INTO t SELECT generate_series(4, 10100);" + BOB + "INSERT INTO t VALUES (0)");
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
}
