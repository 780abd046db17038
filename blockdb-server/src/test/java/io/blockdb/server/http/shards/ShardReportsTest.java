package io.blockdb.server.http.shards;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.proof.ShardLayout;
import io.blockdb.server.http.fixtures.Description;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.http.routes.ErasureRoutesTest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that reports cover all shards and name them. */
@Timeout(400)
@Tag("gate")
public class ShardReportsTest {
    @TempDir
    private Path root;

    public static String batch(List<String> keys) {
        return keys.stream()
                .map(key -> "{\"key\":\"" + key + "\",\"value\":\"{}\"}")
                .collect(Collectors.joining(",", "{\"table\":\"t\",\"operations\":[", "]}"));
    }

    public static String erasure(String key) {
        return "{\"table\":\"t\",\"key\":\"" + key + "\",\"reason\":\"asked\",\"wait_ms\":0}";
    }

    /** Damages the ledger of a shard, or mends it again. */
    public static void flipBit(Path member, int shard) throws IOException {
        Path segment = member.resolve("shards/" + shard + "/ledger/0000000001.seg");
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rws")) {
            file.seek(300);
            int old = file.read();
            file.seek(300);
            file.write(old ^ 1);
        }
    }

    private static Map<String, @Nullable Object> good(Answer answer) {
        assertEquals(2, answer.status() / 100, answer::toString);
        return JsonTree.object(JsonTree.parse(answer.body()));
    }

    /** One field of each object in an array. */
    private static List<String> column(Answer answer, String array, String field) {
        return JsonTree.array(good(answer).get(array)).stream()
                .map(each -> String.valueOf(JsonTree.object(each).get(field)))
                .toList();
    }

    private static String sum(Answer answer, String field) {
        return Long.toString(column(answer, "shards", field).stream()
                .mapToLong(Long::parseLong)
                .sum());
    }

    private static void assertContains(String text, String part) {
        assertTrue(text.contains(part), () -> "no " + part + " in " + text);
    }

    @Test
    void integrityIsKeptForEachShard() throws Exception {
        try (ShardedServers cluster = new ShardedServers(root, 3, Map.of())) {
            RunningServer server = cluster.member(0);
            ShardLayout layout = cluster.layout();
            good(server.post("/verify?ledger=" + layout.ledger(0), "{}"));
            good(server.post("/verify", "{\"quick\":true}"));
            assertEquals(
                    "not verified since the server started (shard 1 on node0)",
                    server.get("/health").field("integrity"));
            assertEquals(400, server.post("/verify", "{\"from\":1}").status());

            flipBit(cluster.directory(0), 1);
            Answer damaged = server.post("/verify", "{}");
            assertEquals("false", damaged.field("blockchain_valid"));
            assertEquals(List.of("true", "false", "true"), column(damaged, "shards", "blockchain_valid"));
            assertEquals(Set.of("1"), Set.copyOf(column(damaged, "failures", "shard")));
            good(server.post("/verify?ledger=" + layout.ledger(2), "{}"));
            Answer health = server.get("/health");
            assertEquals("false", health.field("integrity_verified"));
            assertTrue(health.field("integrity").matches("DAMAGE .*shard 1 on node0.*"), health::body);
            assertContains(server.get("/metrics").body(), "blockdb_warning{name=\"damage\"} 1");

            flipBit(cluster.directory(0), 1);
            good(server.post("/verify?ledger=" + layout.ledger(1), "{}"));
            assertEquals("true", server.get("/health").field("integrity_verified"));
            assertFalse(server.get("/metrics").body().contains("name=\"damage\""));
        }
    }

    @Test
    @Tag("full")
    void aMemberReportsShardsThatItDoesNotHold() throws Exception {
        // The end of this test waits for the election timeout.
        try (ShardedServers cluster = new ShardedServers(root, 3, Map.of("cluster.election_timeout", "2000"))) {
            List<String> keys = fill(cluster);
            cluster.growTo(4);
            int number = IntStream.range(0, 4)
                    .filter(member -> !cluster.holds(member, 2))
                    .findFirst()
                    .orElseThrow();
            RunningServer server = cluster.member(number);
            await("nothing moves", () -> server.get("/cluster/balance").body().contains("\"moves\":[]"));
            List<String> erased = column(server.get("/api/v1/erasures"), "erasures", "key");
            // The list also has the copies that the batch has prepared.
            assertEquals(keys, erased.stream().filter(keys::contains).toList());
            assertEquals(erased, ErasureRoutesTest.keysOneByOne(server));
            totals(server);
            duties(server, "node" + number);
            verifying(server, cluster.layout());
            metrics(server.get("/metrics").body());
            for (int other = 0; other < 4; other++) {
                if (other != number) {
                    cluster.member(other).close();
                }
            }
            alone(server);
        }
    }

    /** Each shard has its duties, also the one that another member holds. */
    private static void duties(RunningServer server, String member) throws Exception {
        await("all shards report their duties", () -> {
            Answer health = server.get("/health");
            List<String> shards = column(health, "duties", "shard");
            List<String> members = column(health, "duties", "node_id");
            return health.field("status").equals("healthy")
                    && shards.containsAll(List.of("0", "1", "2"))
                    && !members.get(shards.indexOf("2")).equals(member);
        });
        String scrape = server.get("/metrics").body();
        assertContains(scrape, "blockdb_duty_problem{duty=\"signing\",shard=\"0\"} 0");
        assertContains(scrape, "blockdb_duty_problem{duty=\"raft_log\",shard=\"0\"} 0");
        for (String duty : List.of("shard_locations", "shard_moves", "shard_definitions", "open_transactions")) {
            assertContains(scrape, "blockdb_duty_problem{duty=\"" + duty + "\"");
        }
        assertFalse(scrape.contains("duty=\"signing\",shard=\"2\""));
    }

    /** Writes and erases a key in each shard. */
    private static List<String> fill(ShardedServers cluster) throws Exception {
        RunningServer server = cluster.member(0);
        List<String> keys = List.of(cluster.key("t", "k", 0), cluster.key("t", "k", 1), cluster.key("t", "k", 2));
        good(server.post("/api/v1/tables", "{\"name\":\"t\",\"erasable\":true}"));
        good(server.post("/api/v1/indexes", "{\"table\":\"t\",\"name\":\"by_a\",\"fields\":\"a\"}"));
        good(server.post("/api/v1/batch", batch(keys)));
        for (String key : keys) {
            good(server.post("/api/v1/erase", erasure(key)));
        }
        return keys;
    }

    private static void totals(RunningServer server) throws Exception {
        await("all reports count the same entries", () -> {
            String entries = server.get("/api/v1/tables").field("entries");
            Answer stats = server.get("/stats");
            return entries.equals(stats.field("entries"))
                    && entries.equals(sum(stats, "entries"))
                    && entries.equals(server.get("/health").field("total_records"))
                    && entries.equals(server.get("/api/v1/indexes").field("entries"));
        });
    }

    private static void verifying(RunningServer server, ShardLayout layout) throws IOException {
        String note = server.get("/api/v1/ledger/checkpoint?ledger=" + layout.ledger(2))
                .body();
        Answer verified = server.post("/verify", JsonTree.text(Map.of("checkpoint", note)));
        assertEquals(List.of("true", "true", "true"), column(verified, "shards", "blockchain_valid"), verified::body);
        assertEquals(sum(verified, "entries_verified"), verified.field("entries_verified"));
        String otherKey = layout.firstKeys().get(1).toString();
        Answer refuted = server.post("/verify", JsonTree.text(Map.of("checkpoint", note, "verifier_keys", otherKey)));
        assertEquals(List.of("2"), column(refuted, "failures", "shard"));
    }

    private static void metrics(String scrape) throws IOException {
        assertContains(scrape, "blockdb_shard_has_leader{shard=\"2\"}");
        assertContains(scrape, "blockdb_scrub_failures{shard=\"1\"} 0");
        assertContains(scrape, "blockdb_shard_open_parts{shard=\"1\"} 0");
        assertFalse(scrape.contains("blockdb_ledger_blocks{shard=\"2\"}"));
        String page = Files.readString(Path.of("../docs/reference/metrics.md"));
        scrape.lines()
                .filter(line -> line.startsWith("blockdb_shard_"))
                .forEach(line -> assertContains(page, "`" + line.substring(0, line.indexOf('{')) + "`"));
    }

    private static void alone(RunningServer server) throws Exception {
        await(
                "no shard has a leader",
                () -> column(server.get("/cluster/status"), "shards", "leader").equals(List.of("", "", "")));
        assertContains(
                column(server.get("/cluster/status"), "shards", "replicas").get(1), "Unreachable");
        Answer balance = server.get("/cluster/balance");
        assertEquals(Set.of("the shard has no leader"), Set.copyOf(column(balance, "moves", "waits_for")));
        assertEquals(
                List.of(),
                new Description().schemas().problems(Map.of("$ref", "#/components/schemas/Balance"), good(balance)));
        assertEquals(List.of("true", "true", "false"), column(server.get("/stats"), "shards", "available"));
        Answer health = server.get("/health");
        assertEquals("false", health.field("integrity_verified"));
        assertContains(health.body(), "shard 2 does not answer, so the totals lack it");
    }
}
