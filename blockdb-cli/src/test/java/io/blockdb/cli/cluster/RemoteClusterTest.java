package io.blockdb.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.cli.fixtures.ScriptedServer;
import io.blockdb.cli.fixtures.ScriptedServer.Asked;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How commands show what a server says about its cluster. */
class RemoteClusterTest {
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
        assertFalse(Files.exists(temp.resolve("none")), "no directory is touched");
    }

    @Test
    void serverReportsItsCluster() {
        server.json(
                200,
                "{'success':true,'cluster_id':'blockdb','node_id':'node1','state':'Leader','term':0,'leader':'node1',"
                        + "'nodes':[{'id':'node1','address':'127.0.0.1:8080','state':'Leader',"
                        + "'last_heartbeat':1700000000000000,'match_height':12}]}");
        assertEquals("""
                Cluster blockdb, term 0, leader node1; reported by node1 (Leader)
                NODE   ADDRESS         STATE   LAST HEARTBEAT        HEIGHT
                node1  127.0.0.1:8080  Leader  2023-11-14T22:13:20Z      12
                """, cli.run("cluster", "status").done());
        server.json(503, "{'success':false,'status':'unhealthy','members':1,'leader':'','cause':'it is starting'}");
        Result health = cli.run("cluster", "health");
        assertEquals("The cluster is unhealthy: it is starting\n", health.out());
        assertEquals(1, health.exit());
        cli.unset("BLOCKDB_URL")
                .run("cluster", "status")
                .failed(2, "Error: cluster status needs a server: name one with --url");
    }

    @Test
    void statusSaysWhatAMemberWaitsFor() {
        server.json(
                200,
                "{'success':true,'cluster_id':'blockdb','node_id':'node1','state':'Follower','phase':'catching_up',"
                        + "'term':2,'leader':'','nodes':[{'id':'node1','address':'127.0.0.1:8080','state':'Follower',"
                        + "'last_heartbeat':1700000000000000,'match_height':12,'problem':'waiting for a leader'}]}");
        assertEquals("""
                Cluster blockdb, term 2, leader none; reported by node1 (catching_up)
                NODE   ADDRESS         STATE     LAST HEARTBEAT        HEIGHT
                node1  127.0.0.1:8080  Follower  2023-11-14T22:13:20Z      12
                node1: waiting for a leader
                """, cli.run("cluster", "status").done());
    }

    @Test
    void statusShowsClocksAndErasuresThatNeedAttention() {
        String member = "{'id':'node%d','address':'255.255.255.255:6553%d','state':'Unreachable',"
                + "'last_heartbeat':1700000000123456,'match_height':12345678,'clock_offset_ms':%d,"
                + "'holds_erased_values':%b}";
        server.json(
                200,
                "{'success':true,'cluster_id':'blockdb','node_id':'node1','state':'Leader','term':3,'leader':'node1',"
                        + "'nodes':[" + member.formatted(1, 1, 0, false) + "," + member.formatted(2, 2, -1540, true)
                        + "]}");

        String shown = cli.run("cluster", "status").done();

        assertEquals("""
                Cluster blockdb, term 3, leader node1; reported by node1 (Leader)
                NODE   ADDRESS                STATE        LAST HEARTBEAT                 HEIGHT  CLOCK   ERASURES
                node1  255.255.255.255:65531  Unreachable  2023-11-14T22:13:20.123456Z  12345678  +0.0 s  done
                node2  255.255.255.255:65532  Unreachable  2023-11-14T22:13:20.123456Z  12345678  -1.5 s  pending
                """, shown);
        assertTrue(shown.lines().allMatch(line -> line.length() <= 100), shown);
    }

    @Test
    void aServerThatHasNeverAnsweredShowsNoTime() {
        server.json(
                200,
                "{'success':true,'nodes':[{'id':'n','address':'a:1','state':'Unreachable','last_heartbeat':0,'match_height':0}]}");

        String shown = cli.run("cluster", "status").done();

        assertTrue(shown.contains("Unreachable  none"), shown);
    }

    @Test
    void erasureNamesTheMembersThatHaveNotDoneIt() {
        server.json(
                200,
                "{'success':true,'erased_sequence':3,'sequence_number':5,'height':4,'block_hash':'" + "ab".repeat(32)
                        + "','timestamp':1700000000000000,'carried_out':true,'quarantined_copies':[],'backups':['eve'],"
                        + "'member_backups':[{'id':'node3','backups':['eve'],'incomplete':true}],"
                        + "'erased_everywhere':false,'members':["
                        + "{'id':'node1','reachable':true,'overwritten':true,'log_purged':true},"
                        + "{'id':'node2','reachable':true,'overwritten':true,'log_purged':false},"
                        + "{'id':'node3','reachable':false,'overwritten':false,'log_purged':false}]}");

        server.json(200, "{'success':true,'height':3,'entries':[]}"); // The database continues no other.

        Result erased = cli.run("erase", "ada", "--sequence", "3", "--reason", "asked for", "--wait", "0");

        assertEquals("Successfully erased the value of ada (see _erasures, sequence 5)\n", erased.out());
        assertEquals("""
                The value is gone from the ledger and the Raft log of node1
                node2 still has the value in its Raft log
                node3 does not answer; it erases the value when it returns
                Repeat the command to check again
                A copy may remain in the backup eve on node3; erasures do not change backups
                node3 has not listed its snapshot backups, and may have more. Start or upgrade it, and repeat the command
                Erasure does not affect exports, evidence files or disk snapshots
                """, erased.err());
        assertEquals(0, erased.exit());
    }

    @Test
    void aMemberOfAnOlderReleasePreparesNoKey() {
        server.problem(404, "NotFound", "no layout of shards", "")
                .problem(400, "InvalidRequest", "unknown field \\u0027prepare\\u0027: the known fields are lost", "");
        CliHarness.Result refused = cli.run("key", "prepare");
        assertEquals(3, refused.exit());
        assertTrue(refused.err().contains("cannot prepare a key: upgrade it first"), refused.err());
    }

    @Test
    void aLeadershipTransferSaysWhatHappenedToEachShard() {
        server.json(200, "{'success':true,'leaders':[{'shard':0,'former_leader':'a','leader':'b'}]}")
                .json(
                        200,
                        "{'success':true,'leaders':[{'shard':0,'former_leader':'a','leader':'b'},"
                                + "{'shard':1,'former_leader':'b','leader':'b'},"
                                + "{'shard':2,'former_leader':'a','leader':'a'},"
                                + "{'shard':3,'former_leader':'c','leader':'c'}]}")
                .problem(409, "Conflict", "there is no shard 9", "");
        CliHarness.Result unsharded = cli.run("cluster", "transfer-leadership");
        assertEquals("b is now the leader, instead of a\n", unsharded.done());
        assertEquals("", unsharded.err());
        CliHarness.Result sharded = cli.run("cluster", "transfer-leadership", "--from", "a", "--to", "b");
        assertEquals("""
                shard 0: b is now the leader, instead of a
                shard 1: b is already the leader
                shard 2: a remains the leader, because b holds no replica
                shard 3: c remains the leader
                """, sharded.out());
        assertTrue(sharded.err().contains("the balancer returns"), sharded.err());
        cli.run("cluster", "transfer-leadership", "--shard", "9").failed(3, "Error: there is no shard 9");
        assertEquals(
                List.of(
                        "POST /cluster/transfer-leadership {}",
                        "POST /cluster/transfer-leadership {\"from\":\"a\",\"to\":\"b\"}",
                        "POST /cluster/transfer-leadership {\"shard\":9}"),
                server.asked().stream().map(Asked::toString).toList());
    }

    @Test
    void membersComeAndGo() {
        server.json(200, "{'success':true,'message':'Node added successfully'}")
                .json(200, "{'success':true,'message':'Node removed successfully'}")
                .problem(409, "Conflict", "there is no member node9", "");
        CliHarness.Result added = cli.run("cluster", "add", "node4", "10.0.0.4:8080");
        assertEquals("node4 is a member of the cluster\n", added.out());
        assertTrue(added.err().contains("give clients and auditors the new output of 'key'"), added.err());
        CliHarness.Result removed = cli.run("cluster", "remove", "node4");
        assertEquals("node4 is no longer a member of the cluster\n", removed.out());
        assertTrue(removed.err().contains("until you distribute the new output of 'key list'"), removed.err());
        assertEquals(List.of(0, 0), List.of(added.exit(), removed.exit()));
        cli.run("cluster", "remove", "node9").failed(3, "Error: there is no member node9");
        assertEquals(
                List.of(
                        "POST /cluster/add {\"node_id\":\"node4\",\"address\":\"10.0.0.4:8080\"}",
                        "DELETE /cluster/remove/node4",
                        "DELETE /cluster/remove/node9",
                        "GET /cluster/status"),
                server.asked().stream().map(Asked::toString).toList());
    }
}
