package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.blockdb.server.Machine.Answer;
import io.blockdb.server.security.SecurityLog;
import io.blockdb.testing.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Transfers leadership through the route, in real clusters. */
@Tag("gate")
class LeadershipTransferTest {
    @TempDir
    private Path temp;

    private final Logger securityLog = (Logger) LoggerFactory.getLogger(SecurityLog.LOGGER);
    private final Level usualLevel = securityLog.getLevel();
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

    @BeforeEach
    void captureSecurityLog() {
        logged.start();
        securityLog.setLevel(Level.INFO);
        securityLog.addAppender(logged);
    }

    @AfterEach
    void releaseSecurityLog() {
        securityLog.detachAppender(logged);
        securityLog.setLevel(usualLevel);
    }

    private String lastLogged() {
        return logged.list.get(logged.list.size() - 1).getFormattedMessage();
    }

    private static Answer send(Machine asked, String json) throws InterruptedException {
        return asked.send("POST", "/cluster/transfer-leadership", json);
    }

    /** Repeats a request until it succeeds, because a member of a new cluster may be briefly behind. */
    private static Answer transfer(Machine asked, String json) throws Exception {
        return await(() -> send(asked, json), Answer::succeeded);
    }

    private static void awaitRefusal(Machine asked, String json, String reason) throws Exception {
        await(
                () -> send(asked, json),
                answer -> answer.status() == 409 && answer.body().contains(reason));
    }

    private static void awaitBalanced(Machine asked) throws Exception {
        await(() -> asked.get("/cluster/balance"), answer -> answer.body().contains("\"moves\":[]"));
    }

    @Test
    void anyMemberTransfersLeadershipToAHealthyMember() throws Exception {
        try (Machines cluster = new Machines(temp, 1, false)) {
            cluster.form();
            Machine first = cluster.members.get(0);
            Machine second = cluster.members.get(1);
            Machine third = cluster.members.get(2);
            transfer(first, "{'to':'node1'}");
            assertEquals(
                    "{\"success\":true,\"leaders\":[{\"shard\":0,\"former_leader\":\"node1\",\"leader\":\"node2\"}]}",
                    transfer(first, "{'to':'node2'}").body());
            assertEquals("node3", transfer(first, "{'to':'node3'}").field("leader"));
            assertEquals("node3", first.get("/cluster/status").field("leader"));

            for (String nothingToDo : List.of("{'to':'node3'}", "{'from':'node1'}", "{'from':'node1','to':'node2'}")) {
                Answer unchanged = transfer(first, nothingToDo);
                assertEquals("node3", unchanged.field("former_leader"), nothingToDo);
                assertEquals("node3", unchanged.field("leader"), nothingToDo);
            }
            assertTrue(lastLogged().contains("transferred the leadership from node2 to node3"), this::lastLogged);
            assertNotEquals("node3", transfer(third, "{}").field("leader"));
            await(() -> third.send("POST", "/api/v1/put", "{'key':'k','value':'v'}"), Answer::succeeded);

            awaitRefusal(first, "{'to':'node9'}", "no member 'node9'; the members are node1, node2, node3");
            awaitRefusal(first, "{'from':''}", "no member ''");
            awaitRefusal(first, "{'shard':1}", "this cluster is not sharded");
            assertEquals(400, send(first, "{'from':'node1','to':'node1'}").status());

            transfer(first, "{'to':'node1'}");
            second.close();
            awaitRefusal(third, "{'to':'node2'}", "'node1' remains the leader: 'node2' does not respond");
            assertEquals("node3", transfer(third, "{'from':'node1'}").field("leader"));
        }
    }

    @Test
    void aMemberThatCannotKeepUpDoesNotBecomeTheLeader() throws Exception {
        try (Machines cluster = new Machines(temp, 1, false)) {
            cluster.form();
            Machine first = cluster.members.get(0);
            Machine slow = cluster.members.get(1);
            transfer(first, "{'to':'node1'}");
            slow.hangDisk();
            try {
                await(() -> first.send("POST", "/api/v1/put", "{'key':'k','value':'v'}"), Answer::succeeded);
                awaitRefusal(first, "{'to':'node2'}", "remains the leader: 'node2' ");
                await(() -> first.send("POST", "/api/v1/put", "{'key':'later','value':'v'}"), Answer::succeeded);
            } finally {
                slow.releaseDisk();
            }
        }
    }

    @Test
    void theBalancerReturnsLeadershipOnlyAfterARestart() throws Exception {
        try (Machines cluster = new Machines(temp, 3, false)) {
            cluster.form();
            Machine serviced = cluster.members.get(0);
            Machine asked = cluster.members.get(1);
            awaitBalanced(asked);
            Answer drained = transfer(asked, "{'from':'node1'}");
            assertEquals(3, drained.fields("leader").size());
            assertFalse(drained.fields("leader").contains("node1"), drained::body);
            assertTrue(lastLogged().matches(".*leadership of shard . from node1 to node[23].*"), this::lastLogged);
            String plan = asked.get("/cluster/balance").body();
            assertTrue(plan.contains("node1 cannot lead it now, or has just transferred leadership"), plan);
            assertFalse(plan.contains("\"waits_for\":\"\""), plan);

            serviced.close();
            cluster.start(serviced);
            cluster.awaitWhole();
            awaitBalanced(asked);

            assertEquals(
                    List.of("node3"),
                    transfer(asked, "{'to':'node3','shard':2}").fields("leader"));
            assertEquals(
                    Collections.nCopies(3, "node2"),
                    transfer(serviced, "{'to':'node2'}").fields("leader"));
            awaitRefusal(asked, "{'shard':3}", "the shards are 0 to 2");
            serviced.close();
            awaitRefusal(asked, "{'to':'node1'}", "failed for 3 of 3 shards");
        }
    }

    @Test
    void onlyAHolderOfAShardBecomesItsLeader() throws Exception {
        try (Machines cluster = new Machines(temp, 2, false);
                Machine fourth = new Machine("node4", temp.resolve("node4"), Ports.reserveForMember(), false)) {
            cluster.form();
            Map<String, String> joining = new HashMap<>(Machines.SMALL);
            joining.put("cluster.node_id", "node4");
            joining.put("cluster.shards", "2");
            joining.put("cluster.join", cluster.members.get(0).address());
            fourth.start(joining);
            fourth.awaitOpen();
            // With these four names, the placement moves shard 1 from node3 to node4.
            Machine other = cluster.members.get(2);
            await("node3 has deleted shard 1", () -> !Files.exists(other.directory.resolve("shards/1")));
            awaitBalanced(fourth);

            awaitRefusal(other, "{'to':'" + other.name + "','shard':1}", "holds no replica of it; choose one of");
            List<String> leaders =
                    transfer(other, "{'to':'" + other.name + "'}").fields("leader");
            assertEquals(other.name, leaders.get(0));
            assertNotEquals(other.name, leaders.get(1));
            assertNotEquals(leaders.get(1), transfer(other, "{'shard':1}").field("leader"));
        }
    }

    @Test
    void aRemovedMemberSaysSoAlsoAfterARestart() throws Exception {
        try (Machines cluster = new Machines(temp, 1, false)) {
            cluster.form();
            Machine removed = cluster.members.get(2);
            await(() -> cluster.members.get(0).send("DELETE", "/cluster/remove/node3", ""), Answer::succeeded);
            awaitRemoved(removed);
            assertEquals(503, send(removed, "{}").status());
            removed.close();
            cluster.start(removed);
            awaitRemoved(removed);
        }
    }

    private static void awaitRemoved(Machine member) throws Exception {
        for (String path : List.of("/health", "/health/ready")) {
            await(
                    () -> member.get(path),
                    answer -> answer.status() == 503 && answer.field("state").equals("removed"));
        }
    }
}
