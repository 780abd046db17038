package io.blockdb.cli.cluster;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code cluster recover}, with servers in this process. */
@Timeout(300)
@Tag("full")
class ClusterRecoverTest {
    private static final int KEYS = 8;

    @TempDir
    private Path root;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<String, Integer> ports = new TreeMap<>();
    private final Map<String, Server> running = new ConcurrentHashMap<>();
    private int shards = 1;

    @AfterEach
    void end() throws IOException {
        threads.shutdownNow();
        stopAll();
    }

    private void stopAll() throws IOException {
        Together.close(running.values());
        running.clear();
    }

    private CliHarness cli(String name) {
        return new CliHarness(root.resolve(name));
    }

    /** Starts servers that have each other as peers. Returns at once. */
    private List<Future<?>> begin(String... names) throws IOException {
        for (String name : names) {
            ports.putIfAbsent(name, Ports.reserveForMember());
        }
        String peers = List.of(names).stream()
                .map(name -> name + ":127.0.0.1:" + ports.get(name))
                .collect(Collectors.joining(","));
        List<Future<?>> starts = new ArrayList<>();
        for (String name : names) {
            ServerConfig config = ServerConfig.of(Map.of(
                    "database.data_dir",
                    root.resolve(name).toString(),
                    "database.memtable_size_limit",
                    "4MB",
                    "server.port",
                    ports.get(name).toString(),
                    "cluster.node_id",
                    name,
                    "cluster.peers",
                    peers,
                    "cluster.shards",
                    Integer.toString(shards)));
            if (!running.containsKey(name)) {
                starts.add(threads.submit(() -> running.put(name, Server.start(config))));
            }
        }
        return starts;
    }

    /** Starts servers, and waits until their cluster is healthy. */
    private void start(String... names) throws Exception {
        for (Future<?> start : begin(names)) {
            start.get();
        }
        await(
                "a healthy cluster",
                () -> cli("none")
                                .unset("BLOCKDB_DATA_DIR")
                                .run("--url", url(names[0]), "cluster", "health")
                                .exit()
                        == ExitCode.DONE);
    }

    private String url(String name) {
        return "http://127.0.0.1:" + ports.get(name);
    }

    private BlockDbClient client(String name) {
        return BlockDbClient.builder(url(name)).retryFor(Duration.ofMinutes(2)).build();
    }

    /** Writes one batch that has keys of every shard. Returns its transaction, if it has one. */
    private String write(String name, String prefix) {
        Batch batch = new Batch();
        for (int i = 0; i < KEYS; i++) {
            batch.put(Key.of(prefix + i), "v");
        }
        try (BlockDbClient client = client(name)) {
            return client.write(batch).transaction();
        }
    }

    private void assertHas(String name, String prefix) {
        try (BlockDbClient client = client(name)) {
            for (int i = 0; i < KEYS; i++) {
                assertTrue(client.get(Key.of(prefix + i)).isPresent(), name + " lacks " + prefix + i);
            }
        }
    }

    private void recover(String name, String... options) {
        List<String> arguments = new ArrayList<>(List.of("cluster", "recover", "--yes"));
        arguments.addAll(List.of(options));
        String said = cli(name).run(arguments.toArray(String[]::new)).done();
        assertTrue(said.contains("up to block"), said);
    }

    @Test
    void aSurvivorFormsANewClusterAndTheOldMembersStop() throws Exception {
        start("a", "b", "c");
        write("a", "before");
        assertEquals(
                ExitCode.COULD_NOT, cli("a").run("cluster", "recover", "--yes").exit(), "its server runs");
        stopAll();

        CliHarness.Result offline = cli("a").run("put", "k", "v");
        assertTrue(offline.err().contains("cluster recover --help"), offline.err());
        assertTrue(cli("a").run("cluster", "recover").err().contains("--yes"));
        assertFalse(Files.exists(root.resolve("a/raft/RECOVER")));

        recover("a");
        start("a", "d");
        assertHas("d", "before");
        write("d", "after");

        // These two are a majority of the former cluster.
        begin("a", "b", "c");
        await(
                "the old members are superseded",
                () -> Files.exists(root.resolve("b/raft/SUPERSEDED"))
                        && Files.exists(root.resolve("c/raft/SUPERSEDED")));
        assertFalse(running.containsKey("b") || running.containsKey("c"));
    }

    @Test
    void allMembersMoveWithTheirShards() throws Exception {
        shards = 3;
        start("a", "b", "c");
        write("a", "before");
        stopAll();

        ports.clear();
        for (String name : List.of("a", "b", "c")) {
            recover(name);
        }
        start("a", "b", "c");

        assertHas("c", "before");
        write("b", "after");
        for (String name : List.of("a", "b", "c")) {
            assertFalse(Files.exists(root.resolve(name).resolve("raft/LOST_TRANSACTIONS")));
        }
    }

    /** One shard of the only survivor is older than the others. */
    @Test
    void aTransactionThatHasLostAPartIsNamed() throws Exception {
        shards = 3;
        start("a");
        write("a", "before");
        stopAll();
        Directories.copy(root.resolve("a"), root.resolve("older"));
        start("a");
        String torn = write("a", "torn");
        assertHas("a", "torn");
        stopAll();
        Directories.delete(root.resolve("a/raft"));
        Directories.copy(root.resolve("older/raft"), root.resolve("a/raft"));
        Directories.delete(root.resolve("a/shards/1"));
        Directories.copy(root.resolve("older/shards/1"), root.resolve("a/shards/1"));

        recover("a", "--alone");
        start("a");

        assertHas("a", "before");
        assertEquals(
                List.of(torn),
                Files.readAllLines(root.resolve("a/raft/LOST_TRANSACTIONS")).stream()
                        .filter(line -> !line.startsWith(" "))
                        .toList());
    }

    @Test
    void aDatabaseThatIsNoMemberIsLeftAlone() throws IOException {
        CliHarness single = cli("single");
        single.run("put", "k", "v").done();
        Map<String, String> before = single.fingerprint();

        CliHarness.Result refused = single.run("cluster", "recover", "--yes");

        assertEquals(ExitCode.USAGE, refused.exit());
        assertTrue(refused.err().contains("nothing to recover"), refused.err());
        assertEquals(before, single.fingerprint());
    }
}
