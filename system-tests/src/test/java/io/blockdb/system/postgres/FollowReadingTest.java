package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.testing.Ports;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads a follower's records by transaction, and by the time of the source. */
@Tag("gate")
class FollowReadingTest extends FollowFixture {

    /** Commits statements under a user's name, and returns the transaction's id. */
    private String commit(String user, String statements) throws SQLException {
        query("BEGIN; SELECT pg_logical_emit_message(true, 'blockdb', '{\"user\":\"" + user + "\"}'); " + statements);
        String xid = query("SELECT pg_current_xact_id()");
        query("COMMIT");
        return xid;
    }

    /** The output without times and sequence numbers. */
    private String show(String xid) {
        return follow("--show " + xid)
                .done()
                .replaceAll(", (committed [^,\n]+|entry \\d+|through an unnamed program)", "");
    }

    private void useShards() throws Exception {
        stopServer();
        serve("shards", Map.of("server.port", Integer.toString(Ports.reserveForMember()), "cluster.shards", "3"));
    }

    @Test
    void aTransactionIsShownAcrossItsTables() throws Exception {
        query("CREATE TABLE u (id int PRIMARY KEY, n numeric)");
        sync("t", "u");
        // A backlog shares blocks, in which the same key has several entries.
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            ids.add(commit("ann", "UPDATE t SET v = 'v" + i + "' WHERE id = 1"));
        }
        String both = commit(
                "bob", "UPDATE t SET v = 'x' WHERE id = 1; DELETE FROM t WHERE id = 2; INSERT INTO u VALUES (7, 1.50)");
        commit("bob", "UPDATE t SET v = 'other' WHERE id = 3");
        commit("bob", "UPDATE t SET v = 'later' WHERE id = 1");
        says(1, "has no transaction " + both, follow("--show " + both));
        sync("t", "u");
        assertEquals("transaction " + both + """
                , by bob
                context: {"user":"bob"}
                @@ changed public.t 1
                -v: "v11"
                +v: "x"
                @@ deleted public.t 2
                -{"id":2,"v":"b"}
                @@ added public.u 7
                +{"id":7,"n":1.50}
                """, show(both));
        for (int i = 1; i < ids.size(); i++) {
            has("-v: \"v" + (i - 1) + "\"\n+v: \"v" + i + "\"\n", show(ids.get(i)));
        }
        erase("public.u", "7");
        has("@@ added public.u 7\n+(erased)\n", show(Long.toString(Long.parseLong(both) + (5L << 32))));
        has(
                "\"before\":{\"id\":2,\"v\":\"b\"},\"after\":null}",
                cli.run("follow", "--name", "postgres", "--show", both, "-o", "json")
                        .done());
        says(3, "other_transactions", follow("--show 1 --name other"));
    }

    @Test
    void aMigrationIsShownApartOrAsAMark() throws Exception {
        query("CREATE TABLE u (LIKE t INCLUDING ALL); INSERT INTO u TABLE t; ALTER TABLE u REPLICA IDENTITY FULL");
        sync("t", "u");
        query("ALTER TABLE t ALTER v TYPE text USING upper(v); ALTER TABLE u ALTER v TYPE text USING upper(v)");
        String marked = commit("bob", "UPDATE t SET v = v || '!' WHERE id = 1");
        String apart = commit("bob", "UPDATE u SET v = v || '!' WHERE id = 1");
        sync("t", "u");
        has("mark: may include a migration\n", show(marked));
        has("@@ changed public.u 1\n-v: \"a\"\n+v: \"A\"\n\ntransaction " + apart + ", part 2, by bob\n", show(apart));
        has("part 1, the rows as a migration left them, by the follower, reference migration\n", show(apart));
    }

    @Test
    void thePartsOfATransactionAreShownInOrder() throws Exception {
        sync("t");
        String xid = commit("ann", "INSERT INTO t VALUES (4, 'brief'); DELETE FROM t WHERE id = 4");
        sync("t");
        String shown = show(xid).replaceAll("(context|transaction \\d+).*?(part \\d|\n)", "$2");
        has("part 1, by ann\n\n@@ added public.t 4\n+{\"id\":4,\"v\":\"brief\"}\n\npart 2", shown);
        has("@@ deleted public.t 4\n", shown);
    }

    @Test
    @Tag("full")
    @SuppressWarnings("JUnitMethodInvoked") // Repeats other tests in this setting.
    void transactionsAndSourceTimesAreShownWithShards() throws Exception {
        useShards();
        aTransactionIsShownAcrossItsTables();
        theTimeOfTheSourceIgnoresAnOutage();
    }

    /** Waits for the next whole second of PostgreSQL's clock, and returns it. */
    private String nextSecond() throws Exception {
        String time = query("""
                SELECT to_char((now() + interval '1 s') AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"')""");
        postgres.await("clock_timestamp() > '" + time + "'");
        return time;
    }

    private CliHarness.Result get(String at) {
        return cli.run("get", "1", "-t", "public.t", "--at", at);
    }

    @Test
    void theTimeOfTheSourceIgnoresAnOutage() throws Exception {
        sync("t");
        List<String> times = new ArrayList<>();
        for (int second = 0; second < 3; second++) {
            for (int i = 0; i < 5; i++) {
                query("UPDATE t SET v = 'at " + second + "." + i + "' WHERE id = 1");
            }
            times.add(nextSecond());
        }
        query("UPDATE t SET v = 'last' WHERE id = 1");
        says(0, "Later ones may still wait", get("source:" + times.get(2)));
        sync("t");
        for (int second = 0; second < 3; second++) {
            has("at " + second + ".4", get("source:" + times.get(second)).done());
        }
        assertFalse(get(times.get(1)).done().contains("at "), "plain --at has the time of arrival");
        says(0, "at 1.4", cli.run("scan", "-t", "public.t", "--at", "source:postgres:" + times.get(1)));
        for (String command : List.of("export", "history 1", "scan")) {
            CliHarness.Result read = cli.run((command + " --table public.t --at source:" + times.get(1)).split(" "));
            says(0, "at 1.4", read);
            assertFalse(read.out().contains("at 2."), read.out());
        }
        String diff = cli.run(
                        "diff", "-t", "public.t", "--from", "source:" + times.get(1), "--to", "source:" + times.get(2))
                .done();
        assertEquals(5, diff.split("@@ changed", -1).length - 1, diff);
        says(2, "no commit up to that time", get("source:2020-01-01"));
        says(2, "one of the connectors [postgres]", get("source:other:2020-01-01"));
        says(2, "is not a time", get("source:17"));
        says(2, "takes no source:TIME", cli.run("restore", "backup", "--at", "source:2020-01-01"));
    }

    @Test
    void aTimeNearAMigrationHasAWarning() throws Exception {
        says(2, "needs a database into which", get("source:2020-01-01"));
        sync("t");
        query("ALTER TABLE t ALTER v TYPE text USING upper(v)");
        String time = nextSecond();
        sync("t");
        says(0, "awaited its comparison", get("source:" + time));
    }
}
