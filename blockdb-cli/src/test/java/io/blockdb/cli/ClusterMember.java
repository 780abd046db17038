package io.blockdb.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.testing.Cable;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The packaged server as a member of a cluster, on free loopback ports. */
final class ClusterMember implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final long START_NANOS = TimeUnit.MINUTES.toNanos(2);

    private static final Pattern LEADER = Pattern.compile("\"leader\": ?\"([^\"]+)\"");

    private final String id;
    private final int port;
    private final int raftPort;
    private final Path directory;
    private final Map<String, String> variables = new HashMap<>();
    private Path server = Path.of(Launched.CLI).resolveSibling("blockdb-server");
    private Process process;

    private ClusterMember(String id, int port, int raftPort, Path directory) {
        this.id = id;
        this.port = port;
        this.raftPort = raftPort;
        this.directory = directory;
    }

    /** Creates members without starting them. */
    static List<ClusterMember> prepare(int count, Path folder) throws IOException {
        List<ClusterMember> members = new ArrayList<>();
        for (int number = 1; number <= count; number++) {
            int port = Ports.reserveForMember();
            String id = "node" + number;
            members.add(new ClusterMember(id, port, port + Ports.MEMBER_DISTANCE, folder.resolve(id)));
        }
        return members;
    }

    /** The member that leads now. Waits for the end of an election. */
    static ClusterMember leader(List<ClusterMember> members) throws Exception {
        for (long begin = System.nanoTime(); ; ) {
            Launched.Outcome status =
                    Launched.cli("--url", members.get(0).url(), "cluster", "status", "--output", "json");
            assertEquals(0, status.exit(), status::toString);
            Matcher leader = LEADER.matcher(status.out());
            if (leader.find()) {
                return members.stream()
                        .filter(member -> member.id().equals(leader.group(1)))
                        .findFirst()
                        .orElseThrow(() -> new AssertionError(status));
            }
            if (System.nanoTime() - begin > START_NANOS) {
                throw new AssertionError(status);
            }
        }
    }

    String id() {
        return id;
    }

    Path directory() {
        return directory;
    }

    /** More environment variables for its next start. A test may change them. */
    Map<String, String> variables() {
        return variables;
    }

    /** Chooses the distribution for its next start. */
    void install(Path distribution) {
        server = distribution.resolve("bin/blockdb-server");
    }

    String url() {
        return "http://" + HOST + ":" + port;
    }

    /** Starts the process; all members get the same list. */
    void start(List<ClusterMember> all) throws IOException {
        List<String> peers = new ArrayList<>();
        for (ClusterMember member : all) {
            peers.add(member.id + ":" + HOST + ":" + member.port + ":" + member.raftPort);
        }
        launch("--peers", String.join(",", peers));
    }

    /** Starts a member with shards. The others reach it at another host, where a {@link Cable} listens. */
    void startBehind(String host, List<ClusterMember> founders, int shards) throws IOException {
        String peers = Stream.concat(founders.stream(), Stream.of(this))
                .distinct()
                .map(member -> member.id + ":" + host + ":" + member.port)
                .collect(Collectors.joining(","));
        launch("--peers=" + peers, "--shards=" + shards);
    }

    int raftPort() {
        return raftPort;
    }

    /** Starts the process with an empty directory, so that it joins the cluster of a member. */
    void join(ClusterMember member) throws IOException {
        launch("--join", HOST + ":" + member.port);
    }

    /** Starts the process with further arguments. Without peers, it is a single server. */
    void launch(String... arguments) throws IOException {
        ProcessBuilder builder = Launched.prepare(
                        server.toString(),
                        "--host",
                        HOST,
                        "--port",
                        Integer.toString(port),
                        "--raft-port",
                        Integer.toString(raftPort),
                        "--data-dir",
                        directory.toString(),
                        "--cluster-id",
                        id)
                .redirectErrorStream(true)
                .redirectOutput(log().toFile());
        builder.command().addAll(List.of(arguments));
        builder.environment().put("BLOCKDB_JAVA_OPTS", "-Xmx256m -XX:MaxDirectMemorySize=512m " + Launched.SHORT_LIFE);
        builder.environment().putAll(variables);
        process = builder.start();
    }

    private Path log() {
        return directory.resolveSibling(id + ".log");
    }

    /** Its output since its last start. */
    String said() throws IOException {
        return Files.readString(log());
    }

    /** Waits until it accepts requests. */
    void awaitServing() throws IOException, InterruptedException {
        long begin = System.nanoTime();
        while (!said().contains("BlockDB server listening on ")) {
            boolean ended = process.waitFor(100, TimeUnit.MILLISECONDS);
            if (ended || System.nanoTime() - begin > START_NANOS) {
                throw new AssertionError(id + " does not serve: " + said());
            }
        }
    }

    BlockDbClient client() {
        return BlockDbClient.builder(url()).retryFor(Duration.ofMinutes(1)).build();
    }

    /** Kills it with SIGKILL, and waits until it has ended. */
    void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    /** Sends it a signal such as {@code STOP} or {@code CONT}. */
    void signal(String name) throws IOException {
        assertTrue(Launched.signal(process, name));
    }

    /** Its answer to {@code GET /cluster/status}; empty if it gives none. */
    Map<?, ?> status() {
        try (InputStream in = URI.create(url() + "/cluster/status").toURL().openStream()) {
            return JsonTree.parse(in.readAllBytes());
        } catch (IOException e) {
            return Map.of();
        }
    }

    /** Stops it normally. */
    void stop() throws Exception {
        process.destroy();
        if (!process.waitFor(1, TimeUnit.MINUTES) || process.exitValue() != 0) {
            throw new AssertionError(id + " did not stop in order: " + said());
        }
    }

    @Override
    public void close() {
        kill();
    }
}
