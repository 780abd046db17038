package io.blockdb.bench.load;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** A system that is compared as a cluster on this machine. */
public enum ClusterKind {
    ETCD("/health", "etcd_server_is_leader 1", 10),
    BLOCKDB("/health/ready", "blockdb_cluster_leader 1", 0);

    public static final int MEMBERS = 3;
    static final String HOST = "127.0.0.1";
    /** Distance from etcd's ports for clients to those for members. */
    private static final int PEER_DISTANCE = 10;

    private final String healthPath;
    private final String leaderLine;
    private final int portDistance;

    ClusterKind(String healthPath, String leaderLine, int portDistance) {
        this.healthPath = healthPath;
        this.leaderLine = leaderLine;
        this.portDistance = portDistance;
    }

    /** A path that answers 200 once the member serves. */
    String healthPath() {
        return healthPath;
    }

    /** A line of {@code /metrics} that only the leader has. */
    String leaderLine() {
        return leaderLine;
    }

    int port(int firstPort, int member) {
        return firstPort + portDistance + member;
    }

    /** The protocol that is used unless another is named. */
    Protocol protocol() {
        return this == ETCD ? Protocol.ETCD : Protocol.HTTP;
    }

    /** The command that starts a member, with the defaults of the system wherever that is possible. */
    public List<String> command(String program, Path data, int firstPort, int member, int count) {
        String port = Integer.toString(port(firstPort, member));
        List<String> all = new ArrayList<>();
        if (this == BLOCKDB && count == 1) {
            return List.of(program, "--host=" + HOST, "--port=" + port, "--data-dir=" + data);
        }
        if (this == BLOCKDB) {
            for (int i = 0; i < count; i++) {
                all.add("node" + i + ":" + HOST + ":" + port(firstPort, i));
            }
            return List.of(
                    program,
                    "--host=" + HOST,
                    "--port=" + port,
                    "--data-dir=" + data,
                    "--cluster-id=node" + member,
                    "--peers=" + String.join(",", all));
        }
        for (int i = 0; i < count; i++) {
            all.add("node" + i + "=" + url(port(firstPort, i) + PEER_DISTANCE));
        }
        String client = url(port(firstPort, member));
        String peer = url(port(firstPort, member) + PEER_DISTANCE);
        return List.of(
                program,
                "--name=node" + member,
                "--data-dir=" + data,
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=" + String.join(",", all),
                // By default it refuses writes after 2 GB.
                "--quota-backend-bytes=8000000000",
                "--log-level=error");
    }

    private static String url(int port) {
        return "http://" + HOST + ":" + port;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
