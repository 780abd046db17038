package io.blockdb.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.ScriptedServer;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the commands that report on shards, with a scripted server and with the directory of a member. */
@Tag("gate")
class ShardReportCommandsTest {
    private static final String MOVES =
            "{'moves':[{'action':'add','shard':1,'member':'b','reason':'its place','waits_for':'b does not answer'}]}";

    @TempDir
    private Path temp;

    private ScriptedServer server;
    private CliHarness cli;

    @BeforeEach
    void begin() throws IOException {
        server = new ScriptedServer();
        cli = new CliHarness(temp.resolve("none")).unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", server.url());
    }

    @AfterEach
    void end() {
        server.close();
    }

    private static void assertContains(String text, String part) {
        assertTrue(text.replaceAll(" +", " ").contains(part), text);
    }

    /** Answers with the status of a cluster in which each shard has one replica. */
    private void status(String asked, String... holders) {
        StringJoiner shards = new StringJoiner(",");
        for (int shard = 0; shard < holders.length; shard++) {
            shards.add(
                    "{'shard':" + shard + ",'ledger_id':'ff','leader':'','height':7,'open_parts':2,'replicas':[{'id':'"
                            + holders[shard] + "','votes':true,'problem':'it is full'}]}");
        }
        server.json(200, "{'node_id':'" + asked + "','nodes':[],'shards':[" + shards + "]}");
    }

    @Test
    void statusShowsTheShards() {
        status("a", "a", "b");
        String text = cli.run("cluster", "status").done();
        assertContains(text, "1 none 7 2 b ff");
        assertContains(text, "Shard 1 on b: it is full");
        status("a", "a", "b");
        assertContains(cli.run("cluster", "status", "--output", "json").done(), "\"open_parts\":2");
    }

    @Test
    void balanceWaitsUnlessItShowsThePlan() {
        server.json(200, MOVES);
        assertContains(cli.run("cluster", "balance", "--plan").done(), "1 add b its place b does not answer");
        server.json(200, MOVES).json(200, MOVES).json(200, "{'moves':[]}");
        CliHarness.Result waited = cli.run("cluster", "balance");
        assertEquals("1 step left; next: add shard 1 on b, but b does not answer\n", waited.err());
        assertEquals("The cluster is balanced: nothing has to move\n", waited.out());
    }

    @Test
    void removeRepeatsWhileShardsMove() {
        server.problem(503, "NotReady", "moving", "");
        status("a", "a", "b");
        server.json(200, "{'success':true}");
        CliHarness.Result removed = cli.run("cluster", "remove", "b");
        assertTrue(removed.err().startsWith("Keep b running: 1 shard must still move\nNote: "), removed.err());
        assertEquals(ExitCode.DONE, removed.exit());
        assertEquals("DELETE /cluster/remove/b", server.last().toString());
    }

    @Test
    void removeWaitsOnTheRemovedMember() {
        for (String holder : List.of("b", "a")) {
            server.problem(503, "NotReady", "this server was removed", "");
            status("b", "a", holder);
        }
        assertEquals(ExitCode.DONE, cli.run("cluster", "remove", "b").exit());
        assertEquals(4, server.asked().size());
    }

    @Test
    void removeReportsOtherRefusals() {
        server.problem(503, "NotReady", "no leader", "");
        status("a", "b", "b");
        assertEquals("Error: no leader\n", cli.run("cluster", "remove", "b").err());
        server.problem(409, "Conflict", "no such member", "");
        status("a", "a", "a");
        server.problem(409, "Conflict", "no such member", "");
        assertEquals(
                "Error: no such member\n", cli.run("cluster", "remove", "x").err());
    }

    @Test
    void verifyShowsEachShardOfACluster() {
        String counts = "'blocks_verified':2,'entries_verified':3,'verification_time_ms':1";
        String shard = counts + ",'ledger_id':'ff','node_id':'a'}";
        server.json(
                200,
                "{" + counts + ",'failures':[{'shard':1,'file':'f','offset':0,'reason':'bad'}],'shards':[{'shard':0,"
                        + shard + ",{'shard':1," + shard + "]}");
        CliHarness.Result verified = cli.run("verify");
        assertEquals(ExitCode.NO, verified.exit());
        assertContains(verified.out(), "shard 0 on a: 2 blocks, 3 entries");
        assertContains(verified.out(), "shard 1 on a: DAMAGED");
    }

    @Test
    void verifyCoversTheShardsInADirectory() throws IOException {
        Path member = temp.resolve("member");
        createShards(List.of(member, temp.resolve("elsewhere"), member.resolve("shards/2")));
        CliHarness local = new CliHarness(member);
        CliHarness.Result intact = local.run("verify", "--checkpoint", note(2).toString());
        assertEquals(ExitCode.DONE, intact.exit(), intact.err());
        assertContains(intact.out(), "shard 2: 2 blocks");
        assertContains(intact.err(), "holds 2 of 3 shards");
        assertContains(local.run("verify", "--checkpoint", note(1).toString()).err(), "belongs to shard 1");

        Path segment = member.resolve("shards/2/ledger/0000000001.seg");
        byte[] bytes = Files.readAllBytes(segment);
        bytes[300] ^= 1;
        Files.write(segment, bytes);
        CliHarness.Result damaged = local.run("verify", "--output", "json");
        assertEquals(ExitCode.NO, damaged.exit());
        assertContains(damaged.out(), "\"first_failure\":{\"shard\":2,");
        assertContains(local.run("verify", "--repair").err(), "this covers shard 0 only");
    }

    private Path note(int shard) {
        return temp.resolve(shard + ".note");
    }

    private void createShards(List<Path> directories) throws IOException {
        List<VerifierKey> keys = new ArrayList<>();
        for (Path directory : directories) {
            try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
                keys.add(db.keys().get(0).key());
            }
        }
        for (int shard = 0; shard < directories.size(); shard++) {
            try (BlockDb db = BlockDb.open(directories.get(shard), Options.defaults())) {
                db.shard().declare(new ShardLayout(3, keys));
                Files.writeString(note(shard), db.checkpoint().note());
            }
        }
    }
}
