package io.blockdb.server.http;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.proof.ShardLayout;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Members of a cluster with shards, in this process and on loopback ports. The first one starts as a cluster of one. */
public final class ShardedServers implements AutoCloseable {

    private final Path root;
    private final int shards;
    private final Map<String, String> settings;
    private final List<RunningServer> members = new ArrayList<>();

    public ShardedServers(Path root, int shards, Map<String, String> settings) throws IOException {
        this.root = root;
        this.shards = shards;
        this.settings = settings;
        start(Map.of());
    }

    public RunningServer member(int number) {
        return members.get(number);
    }

    Path directory(int member) {
        return root.resolve("node" + member);
    }

    /**
     * Adds members, and waits until no replica is left to move. From four on, some member lacks a shard.
     *
     * @param credentials a header, if the cluster needs one
     */
    public void growTo(int count, String... credentials) throws Exception {
        while (members.size() < count) {
            start(Map.of("cluster.join", "127.0.0.1:" + member(0).port()));
        }
        int replicas = Math.min(3, count);
        await(
                "the shards are spread",
                () -> IntStream.range(1, shards)
                                .allMatch(shard -> IntStream.range(0, count)
                                                .filter(member -> holds(member, shard))
                                                .count()
                                        == replicas)
                        && member(count - 1)
                                .get("/cluster/balance", credentials)
                                .body()
                                .contains("\"moves\":[]"));
    }

    public boolean holds(int member, int shard) {
        return shard == 0 || Files.exists(directory(member).resolve("shards/" + shard));
    }

    /** The ledgers. Needs a cluster without authentication. */
    ShardLayout layout() throws Exception {
        return ShardLayout.parse(member(0)
                .get("/api/v1/get/layout?table=_shards&raw=true")
                .body()
                .getBytes(UTF_8));
    }

    /** A key that begins with a prefix and belongs to a shard. */
    public String key(String table, String prefix, int shard) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> prefix + i)
                .filter(key -> ShardLayout.shardOf(TableName.of(table), key.getBytes(UTF_8), shards) == shard)
                .findFirst()
                .orElseThrow();
    }

    private void start(Map<String, String> more) throws IOException {
        // The tests repeat no request, so a pause of a few seconds must not cause an election.
        Map<String, String> all =
                new HashMap<>(Map.of("cluster.election_timeout", "4000", "cluster.heartbeat_interval", "500"));
        all.putAll(settings);
        all.putAll(more);
        all.put("cluster.shards", Integer.toString(shards));
        all.put("cluster.node_id", "node" + members.size());
        all.putIfAbsent("server.port", Integer.toString(Ports.reserveForMember()));
        members.add(new RunningServer(directory(members.size()), all));
    }

    @Override
    public void close() throws IOException {
        Together.close(members);
    }
}
