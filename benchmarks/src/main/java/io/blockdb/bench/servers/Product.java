package io.blockdb.bench.servers;

import io.blockdb.bench.load.Protocol;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A server that is measured. Each has its defaults wherever that is possible, and syncs a write before it answers. */
enum Product {
    BLOCKDB(Protocol.GRPC, "/health/ready", "blockdb_cluster_leader 1"),
    ETCD(Protocol.ETCD, "/health", "etcd_server_is_leader 1"),
    REDIS(Protocol.RESP, "", "");

    static final String HOST = "127.0.0.1";

    /** The distance from a member's port to its second one: for other members, or for BlockDB's Redis protocol. */
    static final int SECOND_PORT = 100;

    private final Protocol protocol;
    private final String healthPath;
    private final String leaderLine;

    Product(Protocol protocol, String healthPath, String leaderLine) {
        this.protocol = protocol;
        this.healthPath = healthPath;
        this.leaderLine = leaderLine;
    }

    /** Its fastest protocol. */
    Protocol protocol() {
        return protocol;
    }

    /** A path that answers 200 once the member serves. Redis has none. */
    String healthPath() {
        return healthPath;
    }

    /** A line of {@code /metrics} that only the leader has. */
    String leaderLine() {
        return leaderLine;
    }

    /** The arguments that start a member. */
    List<String> arguments(Path data, int firstPort, int member, int count) {
        int port = firstPort + member;
        return switch (this) {
            case BLOCKDB ->
                count == 1
                        ? List.of(
                                "--host=" + HOST,
                                "--port=" + port,
                                "--data-dir=" + data,
                                "--redis-port=" + (port + SECOND_PORT))
                        : List.of(
                                "--host=" + HOST,
                                "--port=" + port,
                                "--data-dir=" + data,
                                "--cluster-id=node" + member,
                                "--raft-port=" + (port + SECOND_PORT),
                                "--peers=" + peers(firstPort, count));
            case ETCD ->
                List.of(
                        "--name=node" + member,
                        "--data-dir=" + data,
                        "--listen-client-urls=" + url(port),
                        "--advertise-client-urls=" + url(port),
                        "--listen-peer-urls=" + url(port + SECOND_PORT),
                        "--initial-advertise-peer-urls=" + url(port + SECOND_PORT),
                        "--initial-cluster=" + all(count, i -> "node" + i + "=" + url(firstPort + i + SECOND_PORT)),
                        // By default it refuses writes after 2 GB.
                        "--quota-backend-bytes=8000000000",
                        "--log-level=error");
            case REDIS ->
                List.of(
                        "--bind",
                        HOST,
                        "--port",
                        Integer.toString(port),
                        "--dir",
                        data.resolveSibling(".").toString(),
                        "--appendonly",
                        "yes",
                        "--appendfsync",
                        "always",
                        // Snapshots and rewrites of the log would only slow it down.
                        "--save",
                        "",
                        "--auto-aof-rewrite-percentage",
                        "0");
        };
    }

    /** The members of a cluster of BlockDB, as {@code --peers} takes them. */
    static String peers(int firstPort, int count) {
        return all(count, i -> "node" + i + ":" + HOST + ":" + (firstPort + i) + ":" + (firstPort + i + SECOND_PORT));
    }

    private static String all(int count, IntFunction<String> member) {
        return IntStream.range(0, count).mapToObj(member).collect(Collectors.joining(","));
    }

    static String url(int port) {
        return "http://" + HOST + ":" + port;
    }
}
