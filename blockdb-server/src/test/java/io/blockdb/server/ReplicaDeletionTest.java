package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.server.Machine.Answer;
import io.blockdb.server.node.FaultyDisk.Operation;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Moves shard 1 to a new member, while its former holder cannot delete its replica. */
@Tag("gate")
@Timeout(300)
class ReplicaDeletionTest {
    private static final String SECRET = "Ann lives at 17 Elm Street";

    private static final String KEY_OF_SHARD_1 = Stream.iterate(0, i -> i + 1)
            .map(i -> "person-" + i)
            .filter(key -> ShardLayout.shardOf(TableName.of("people"), key.getBytes(UTF_8), 2) == 1)
            .findFirst()
            .orElseThrow();

    @TempDir
    private Path temp;

    private Machines cluster;
    private Machine asked;
    private Machine formerHolder;
    private Machine newHolder;
    private Path replica;
    private String erasure;

    @BeforeEach
    void moveShardAndFailDeletion() throws Exception {
        cluster = new Machines(temp, 2, false);
        cluster.form();
        asked = cluster.members.get(0);
        formerHolder = cluster.members.get(2);
        replica = formerHolder.directory.resolve("shards/1");
        String table = "{'name':'people','policy':'versioned','erasable':true}";
        await(() -> asked.send("POST", "/api/v1/tables", table), Answer::succeeded);
        String record = "'table':'people','key':'" + KEY_OF_SHARD_1 + "'";
        Answer put = await(
                () -> asked.send("POST", "/api/v1/put", "{" + record + ",'value':'" + SECRET + "'}"),
                Answer::succeeded);
        erasure = "{" + record + ",'sequence_number':" + put.field("sequence_number")
                + ",'reason':'asked','wait_ms':200}";
        await("the replica has the value", this::replicaHasValue);

        CompletableFuture<Void> failed = new CompletableFuture<>();
        formerHolder.disk.failWhen((operation, file) -> {
            boolean deletesReplica = operation == Operation.RENAME && file.equals(replica.toString());
            if (deletesReplica) {
                failed.complete(null);
            }
            return deletesReplica;
        });
        newHolder = cluster.create(Ports.reserveForMember());
        cluster.members.add(newHolder);
        Map<String, String> joining = new HashMap<>(Machines.SMALL);
        joining.put("cluster.node_id", newHolder.name);
        joining.put("cluster.shards", "2");
        joining.put("cluster.join", asked.address());
        newHolder.start(joining);
        await("the deletion fails", failed::isDone);
    }

    @AfterEach
    void stopCluster() throws Exception {
        cluster.close();
    }

    private boolean replicaHasValue() throws Exception {
        return !Directories.filesWith(replica.resolve("ledger"), SECRET).isEmpty();
    }

    private Answer erase() throws InterruptedException {
        return asked.send("POST", "/api/v1/erase", erasure);
    }

    private void awaitBalanced() throws Exception {
        await(() -> asked.get("/cluster/balance"), plan -> plan.body().contains("\"moves\":[]"));
    }

    private void assertErasesEverywhere() throws Exception {
        await(this::erase, answer -> answer.field("erased_everywhere").equals("true"));
        for (Machine member : cluster.members) {
            assertEquals(List.of(), Directories.filesWith(member.directory, SECRET));
        }
    }

    @Test
    void thePlanAndErasuresReportTheReplicaUntilARetryDeletesIt() throws Exception {
        await(() -> asked.get("/cluster/balance"), plan -> plan.body().contains("its copy is not used any more"));
        await(
                () -> asked.get("/cluster/status"),
                status -> status.body().contains("Input/output error, injected into RENAME"));
        Answer incomplete = await(this::erase, Answer::succeeded);
        assertTrue(replicaHasValue());
        assertEquals("false", incomplete.field("erased_everywhere"), incomplete::body);
        assertTrue(incomplete.fields("id").contains(formerHolder.name), incomplete::body);

        formerHolder.disk.heal();
        awaitBalanced();
        assertFalse(Files.exists(replica));
        assertErasesEverywhere();
    }

    @Test
    void erasuresReportAStoppedHolderUntilItsRestartDeletesTheReplica() throws Exception {
        formerHolder.close();
        awaitErasureListsUnreachableHolder();
        asked.close();
        cluster.start(asked);
        awaitErasureListsUnreachableHolder();
        assertTrue(replicaHasValue());

        formerHolder.disk.heal();
        cluster.start(formerHolder);
        assertErasesEverywhere();
    }

    private void awaitErasureListsUnreachableHolder() throws Exception {
        await(
                this::erase,
                answer -> answer.body().contains("{\"id\":\"" + formerHolder.name + "\",\"reachable\":false"));
    }

    @Test
    void aLinkedReplicaIsReportedAcrossRestartsUntilTheOperatorDeletesIt() throws Exception {
        formerHolder.close();
        Path otherDisk = Files.move(replica, temp.resolve("other-disk"));
        Files.createSymbolicLink(replica, otherDisk);
        formerHolder.disk.heal();
        Path link = replica.resolveSibling("deleted-1");

        cluster.start(formerHolder);
        awaitLinkReported(link);
        formerHolder.close();
        cluster.start(formerHolder);
        awaitLinkReported(link);
        assertFalse(Directories.filesWith(otherDisk, SECRET).isEmpty());

        Directories.delete(otherDisk);
        Files.delete(link);
        awaitBalanced();
        assertErasesEverywhere();
    }

    @Test
    void aLinkedRaftLogIsReportedAcrossRestartsUntilTheOperatorDeletesIt() throws Exception {
        formerHolder.close();
        Path otherDisk = Files.createDirectory(temp.resolve("other-disk"));
        Path copies = Files.createDirectories(formerHolder.directory.resolve("raft/moved-1/groups"));
        Path link = copies.resolve(GroupIds.generate(1, 0).getUuid().toString());
        Files.createSymbolicLink(link, otherDisk);
        formerHolder.disk.heal();

        cluster.start(formerHolder);
        awaitLinkReported(link);
        formerHolder.close();
        cluster.start(formerHolder);
        awaitLinkReported(link);

        Files.delete(otherDisk);
        Files.delete(link);
        awaitBalanced();
        assertErasesEverywhere();
    }

    private void awaitLinkReported(Path link) throws Exception {
        await(() -> formerHolder.get("/health/ready"), Answer::succeeded);
        await(() -> asked.get("/cluster/status"), status -> status.body().contains(link + " is a symbolic link to "));
        Answer incomplete = await(this::erase, Answer::succeeded);
        assertEquals("false", incomplete.field("erased_everywhere"), incomplete::body);
        assertTrue(incomplete.fields("id").contains(formerHolder.name), incomplete::body);
    }

    @Test
    void theShardReturnsOnlyAfterTheDeletion() throws Exception {
        await(this::erase, Answer::succeeded);
        await(
                () -> asked.send("DELETE", "/cluster/remove/" + newHolder.name, ""),
                answer -> answer.body().contains("1 of its shards have not moved yet"));

        formerHolder.disk.heal();
        awaitBalanced();
        assertTrue(Files.exists(replica));
        cluster.members.remove(newHolder);
        newHolder.close();
        assertErasesEverywhere();
    }
}
