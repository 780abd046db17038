package io.blockdb.server;

import static io.blockdb.server.Machines.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Directories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** "Ready" and "healthy" can be relied on. */
@Timeout(600)
class ClusterHealthTest {
    private static final int KEYS = 12;

    @TempDir
    private Path root;

    @Test
    void healthNamesTheMissingMemberAndWhatTheClusterStillSurvives() throws Exception {
        try (Machines cluster = new Machines(root, 1, false)) {
            cluster.form();
            Machine first = cluster.members.get(0);
            Machine third = cluster.members.get(2);
            assertEquals("1", first.get("/cluster/health").field("losses_survived"));

            third.close();
            Answer degraded = await(
                    () -> first.get("/cluster/health"),
                    health -> health.field("status").equals("degraded"));
            assertEquals(200, degraded.status());
            assertEquals("0", degraded.field("losses_survived"));
            assertTrue(degraded.field("cause").contains("node3: it does not answer"), degraded::body);
            await(
                    () -> first.get("/metrics"),
                    metrics -> metrics.body().contains("blockdb_cluster_member_problem{member=\"node3\"} 1"));

            // Its directory is enough: it has no name and no peers in its settings.
            third.start(Machines.SMALL);
            cluster.awaitWhole();
            assertEquals("node3", third.get("/cluster/status").field("node_id"));

            third.close();
            cluster.members.get(1).close();
            Answer lost = await(
                    () -> first.get("/cluster/health"),
                    health -> health.field("cause").contains("cluster recover"));
            assertEquals(503, lost.status());
            assertEquals("unhealthy", lost.field("status"));
        }
    }

    @Test
    @Tag("full")
    void machinesWithShardsAreReplacedOneByOneAsSoonAsEachIsReady() throws Exception {
        try (Machines cluster = new Machines(root, 3, false)) {
            cluster.form();
            Machine first = cluster.members.get(0);
            for (int i = 0; i < KEYS; i++) {
                String put = "{'key':'k" + i + "','value':'v'}";
                await(() -> first.send("POST", "/api/v1/put", put), Answer::succeeded);
            }

            for (Machine member : cluster.members) {
                member.close();
                if (member.equals(first)) {
                    await(
                            () -> cluster.otherThan(member).get("/cluster/health"),
                            health -> health.field("status").equals("degraded")
                                    && Set.copyOf(health.fields("shard")).equals(Set.of("0", "1", "2")));
                }
                Directories.delete(member.directory);
                cluster.start(member);
                await(() -> member.get("/health/ready"), Answer::succeeded);
                assertTrue(Files.exists(member.directory.resolve("shards/1/ledger")), member.name);
                assertTrue(Files.exists(member.directory.resolve("shards/2/ledger")), member.name);
            }

            List<String> keys = await(() -> first.get("/api/v1/scan?prefix=k"), Answer::succeeded)
                    .fields("key");
            assertEquals(
                    IntStream.range(0, KEYS).mapToObj(i -> "k" + i).sorted().toList(), keys);
        }
    }
}
