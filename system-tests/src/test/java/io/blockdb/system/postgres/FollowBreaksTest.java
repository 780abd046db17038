package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.Key;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.format.Break;
import io.blockdb.testing.Ports;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What diff, log and history say about the times in which a follower may have missed changes. */
@Tag("gate")
final class FollowBreaksTest extends FollowFixture {
    private static final String GAP = "the log of the source has a gap";
    private static final String WAITED = "the table waited, or was not followed";

    private List<String> causes(String command) {
        CliHarness.Result result = cli.run(command.split(" "));
        assertEquals(0, result.exit(), result.err());
        return result.err()
                .lines()
                .filter(line -> line.contains("may be missing"))
                .map(line -> line.replaceAll(".*: |\\.$", ""))
                .toList();
    }

    private void assertWarned(String period, String... expected) {
        for (String command : List.of("diff -t public.t", "log -t public.t", "log", "history 1 -t public.t")) {
            assertEquals(List.of(expected), causes(command + period), command + period);
        }
    }

    private void changeUnseen() throws SQLException {
        query("ALTER PUBLICATION " + SLOT + " DROP TABLE t");
        query("UPDATE t SET v = v || '!' WHERE id = 1");
        query("ALTER PUBLICATION " + SLOT + " ADD TABLE t");
    }

    @Test
    void aGapBeginsAtTheLastConfirmedTimeAndEndsWithItsRepair() throws Exception {
        Instant beforeLoad = Instant.now();
        sync("t");
        assertWarned("");
        assertWarned(" --from " + beforeLoad, "the initial load was not complete");
        Instant whole = Instant.now();
        sync("t");
        changeUnseen();
        Instant beforeDiscovery = Instant.now();
        says(1, "out of the publication", follow("--once"));
        says(0, "recorded a gap", follow("--once --repair"));
        assertWarned(" --to " + whole);
        assertWarned(" --to " + beforeDiscovery, GAP);
        assertWarned(" --from " + Instant.now());
        List<String> authors = new ArrayList<>();
        client.history(Key.of("public.t", "1")).forEach(each -> authors.add(each.author()));
        assertEquals(List.of(OWN + "initial load", OWN + "repair"), authors);
        says(0, "Removed", follow("--remove"));
        assertWarned("", GAP, WAITED);
        stopServer();
        cli = new CliHarness(temp.resolve("db"));
        assertWarned("", GAP, WAITED);
        serve("db", Map.of());
    }

    @Test
    void aRepairThatFindsDifferencesWithoutAKnownGapRecordsABreak() throws Exception {
        sync("t");
        says(0, "Recorded", follow("--once --repair"));
        assertWarned("");
        cli.run("delete", "1", "-t", "public.t").done();
        Instant differing = Instant.now();
        says(0, "Recorded", follow("--once"));
        says(0, "repaired 1 row", follow("--once --repair"));
        assertWarned(" --to " + differing, GAP);
        assertWarned(" --from " + Instant.now());
        String file = temp.resolve("period.html").toString();
        says(0, GAP, cli.run("evidence", "-t", "public.t", "--to", differing.toString(), "--output", file));
    }

    @Test
    @Tag("full")
    void shardsGiveTheSameWarnings() throws Exception {
        stopServer();
        serve("shards", Map.of("server.port", Integer.toString(Ports.reserveForMember()), "cluster.shards", "3"));
        sync("t");
        assertWarned("");
        changeUnseen();
        says(0, "recorded a gap", follow("--once --repair"));
        assertWarned("", GAP);
        assertWarned(" --from " + Instant.now());
    }

    /** Restarts a server with shards, after the second one has got the break of a restore. */
    private void restoreShard(Map<String, String> settings) throws Exception {
        stopServer();
        try (BlockDb db = BlockDb.open(temp.resolve("shards/shards/1"), Options.defaults())) {
            long now = db.snapshot().timeMicros();
            db.shard().breaks().add(List.of(new Break(Break.Kind.RESTORED, 1, 1, now, "", "", "")));
        }
        serve("shards", settings);
    }

    @Test
    @Tag("full")
    void theFollowerStopsAfterEachLossOfAShardUntilItIsRepaired() throws Exception {
        stopServer();
        Map<String, String> settings =
                Map.of("server.port", Integer.toString(Ports.reserveForMember()), "cluster.shards", "2");
        serve("shards", settings);
        sync("t");
        for (int loss = 1; loss <= 2; loss++) {
            restoreShard(settings);
            says(1, "may have lost records", follow("--once"));
            says(0, "recorded a gap", follow("--once --repair"));
            sync("t");
            assertEquals(loss, recorded("gap").size());
        }
    }

    @Test
    void aPastStateHasTheWarningsOfItsTime() throws Exception {
        sync("t");
        Instant whole = Instant.now();
        sync("t");
        changeUnseen();
        Instant inGap = Instant.now();
        says(0, "recorded a gap", follow("--once --repair"));
        cli.set("XDG_STATE_HOME", temp.resolve("state").toString());
        for (String read : List.of(
                "get 1 -t",
                "get 1 --verified -t",
                "scan -t",
                "scan --count -t",
                "scan --verified -t",
                "find",
                "export -t")) {
            assertEquals(List.of(), causes(read + " public.t"), read);
            assertEquals(List.of(), causes(read + " public.t --at " + whole), read);
            assertEquals(List.of(GAP), causes(read + " public.t --at " + inGap), read);
            assertEquals(List.of(GAP), causes(read + " public.t --at " + Instant.now()), read);
        }
        says(1, GAP, cli.run("get", "absent", "-t", "public.t", "--at", inGap.toString()));
    }

    @Test
    void aTableThatWaitsHasABreakAndTheOthersHaveNone() throws Exception {
        query("CREATE TABLE u (LIKE t INCLUDING ALL)");
        says(0, "Recorded", follow("--once --schema public"));
        cli.run("table", "create", "public.later", "--policy", "versioned").done();
        query("ALTER TABLE t DROP CONSTRAINT t_pkey; CREATE TABLE later (id int)");
        says(2, "has no primary key", follow("--once"));
        assertEquals(List.of(WAITED), causes("diff -t public.t --from " + Instant.now()));
        assertEquals(List.of("the initial load was not complete"), causes("diff -t public.later"));
        assertEquals(List.of(), causes("diff -t public.u"));
        query("ALTER TABLE t ADD PRIMARY KEY (id); ALTER TABLE later ADD PRIMARY KEY (id)");
        says(0, "Recorded", follow("--once"));
        assertWarned("", WAITED);
        assertWarned(" --from " + Instant.now());
    }

    @Test
    void theStoredStatesGiveTheBreaksThatAnOlderReleaseHasNotRecorded() throws Exception {
        sync("t");
        changeUnseen();
        says(0, "recorded a gap", follow("--once --repair"));
        Instant repaired = Instant.now();
        String position = records(client, "postgres_position").get("position");
        cli.run("put", "position", position.replaceFirst(",\"reached\":\\d+", ""), "-t", "postgres_position")
                .done();
        cli.run("delete", "breaks/public.t", "-t", "postgres_position").done();
        assertWarned(" --from " + repaired, "nothing records how far the source was read");
        sync("t");
        assertEquals(List.of(GAP), causes("log"));
        assertWarned(" --from " + repaired);
    }

    @Test
    void noUserCanImpersonateTheConnector() throws Exception {
        sync("t");
        query(
                "SELECT pg_logical_emit_message(true, 'blockdb', '{\"user\":\"the follower\",\"reference\":\"repair\"}'); DELETE FROM t");
        sync("t");
        says(0, "/the%20follower#repair", cli.run("history", "1", "-t", "public.t"));
    }

    @Test
    void theReadersOfATableSeeItsBreaksAndOthersDoNot() throws Exception {
        sync("t");
        says(0, "Removed", follow("--remove"));
        stopServer();
        List<String> tokens = new ArrayList<>();
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults())) {
            for (String table : List.of("public.t", "default")) {
                String id = db.principals()
                        .add("p" + tokens.size(), List.of(new Grant(Role.READER, TableName.of(table))), "")
                        .id();
                tokens.add(db.principals().createToken(id, "", 0, "").text().reveal());
            }
        }
        serve("db", Map.of("auth.enabled", "true"));
        cli.set("BLOCKDB_TOKEN", tokens.get(0));
        assertWarned("", WAITED);
        cli.set("BLOCKDB_TOKEN", tokens.get(1));
        assertEquals(List.of(), causes("log"));
    }

    @Test
    void theBreaksOfAnInterruptedFirstStartAreNoForeignRecords() throws Exception {
        cli.run("table", "create", "postgres_position", "--policy", "versioned").done();
        cli.run(
                        "put",
                        "breaks/public.t",
                        "{\"breaks\":[{\"kind\":\"load\",\"from\":0,\"until\":0}]}",
                        "-t",
                        "postgres_position")
                .done();
        sync("t");
        assertWarned("");
    }
}
