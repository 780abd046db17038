package io.blockdb.server.config;

import io.blockdb.proof.ShardLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The table {@code [cluster]}: this node and its peers. */
final class ClusterSettings {
    private static final String SECTION = "cluster";
    private static final Pattern HOST_AND_PORT = Pattern.compile("(\\[[0-9A-Fa-f:.]+\\]|[^:\\s\\[\\]]+):([0-9]{1,5})");
    private static final Pattern LEDGER_NAME = Pattern.compile("[!-*,-~]{1,200}");

    static final Setting<String> NODE_ID = new Setting<>(
                    SECTION,
                    "node_id",
                    SettingTypes.text("a name of letters, digits, '.', '_' and '-'", Peer::isName),
                    "node1",
                    "What this node is called; no other node of the cluster may have the name.")
            .flag("--cluster-id")
            .variable("BLOCKDB_CLUSTER_ID", "BLOCKDB_NODE_ID");
    static final Setting<String> NAME = new Setting<>(
            SECTION,
            "name",
            SettingTypes.text(
                    "printable ASCII without space and '+'",
                    name -> LEDGER_NAME.matcher(name).matches()),
            "blockdb",
            "What the cluster is called, and a ledger that is born here: checkpoints carry it, so it is fixed then.");
    static final Setting<List<Peer>> PEERS = new Setting<>(
                    SECTION,
                    "peers",
                    SettingTypes.list(
                            "a list of nodes such as [\"node2:10.0.0.2:8080\"], each id:host:port or id:host:port:raftport",
                            Peer::parse,
                            Peer::toString),
                    "",
                    "The other nodes, as \"id:host:port\", with \":raftport\" where it is not port + 1000. [] and no join:",
                    "this node is alone.")
            .flag("--peers")
            .variable("BLOCKDB_PEERS");
    static final Setting<String> JOIN = new Setting<>(
                    SECTION,
                    "join",
                    SettingTypes.text(
                            "a member's address such as \"10.0.0.1:8080\", or \"\"", ClusterSettings::isAddress),
                    "",
                    "A member of a running cluster that this node is to join, as \"host:port\". \"\": none.")
            .flag("--join");
    static final Setting<Integer> RAFT_PORT = new Setting<>(
                    SECTION, "raft_port", SettingTypes.port(), "0", "Port for the peers; 0: server.port + 1000.")
            .flag("--raft-port");
    static final Setting<Optional<Path>> SECRET_FILE = new Setting<>(
            SECTION,
            "secret_file",
            SettingTypes.fileOrNone(),
            "",
            "File with the secret that all nodes share, at least 32 characters. It protects the port for the peers.",
            "CLUSTER_SECRET can hold the secret itself.");
    static final Setting<String> SECRET = new Setting<>(
                    SECTION,
                    "secret",
                    SettingTypes.text(
                            "a secret of at least 32 characters", secret -> secret.isEmpty() || secret.length() >= 32),
                    "",
                    "The secret that all nodes share.")
            .variable("CLUSTER_SECRET")
            .asSecret();
    static final Setting<Optional<Path>> CERTIFICATE = new Setting<>(
            SECTION,
            "certificate",
            SettingTypes.fileOrNone(),
            "",
            "In place of a secret: PEM file with this node's certificate for the port for the peers.");
    static final Setting<Optional<Path>> KEY = new Setting<>(
            SECTION,
            "key",
            SettingTypes.fileOrNone(),
            "",
            "PEM file with its private key. tls.key_password_file opens an encrypted one.");
    static final Setting<Optional<Path>> CA = new Setting<>(
            SECTION,
            "ca",
            SettingTypes.fileOrNone(),
            "",
            "PEM file with the authorities that issue the nodes' certificates. Whoever has one can join.");
    static final Setting<Duration> HEARTBEAT_INTERVAL = new Setting<>(
            SECTION,
            "heartbeat_interval",
            SettingTypes.time(Duration.ofMillis(10), Duration.ofMinutes(1), Duration.ofMillis(1)),
            "150",
            "Milliseconds between two signs of life of the leader; at most half of election_timeout.");
    static final Setting<Duration> ELECTION_TIMEOUT = new Setting<>(
            SECTION,
            "election_timeout",
            SettingTypes.time(Duration.ofMillis(50), Duration.ofMinutes(5), Duration.ofMillis(1)),
            "500",
            "Milliseconds without a sign of life after which a node starts an election.");
    static final Setting<Duration> MAX_CLOCK_SKEW = new Setting<>(
            SECTION,
            "max_clock_skew",
            SettingTypes.time(Duration.ofMillis(10), Duration.ofHours(1), Duration.ofMillis(1)),
            "1000",
            "Milliseconds by which the clocks of two nodes may differ before that is reported.",
            "A node whose clock differs from most others by more does not lead.");
    static final Setting<Duration> WATCHDOG_TIMEOUT = new Setting<>(
            SECTION,
            "watchdog_timeout",
            SettingTypes.time(Duration.ZERO, Duration.ofHours(1), Duration.ofSeconds(1)),
            "20",
            "Seconds without progress after which a node that is behind opens new connections, and after as many again",
            "restarts Raft. 0: it does neither.");
    static final Setting<Integer> SHARDS = new Setting<>(
                    SECTION,
                    "shards",
                    SettingTypes.whole(1, ShardLayout.SHARDS_MAX),
                    "1",
                    "Over how many ledgers the keys are spread. The same on all nodes, and fixed when the cluster is created.")
            .flag("--shards");
    static final Setting<Integer> REPLICATION_FACTOR = new Setting<>(
            SECTION,
            "replication_factor",
            SettingTypes.whole(3, 9),
            "3",
            "With shards: how many nodes hold each. All nodes hold shard 0. Fixed when the cluster is created.");
    static final Setting<Long> MOVE_BYTES_PER_SECOND = new Setting<>(
            SECTION,
            "move_bytes_per_second",
            SettingTypes.size(0, 1L << 40, false),
            "32MB",
            "With shards: how fast this node copies a shard that moves to it. \"0B\": without a limit.");
    static final Setting<Boolean> ENABLE_TRANSACTIONS = new Setting<>(
            SECTION,
            "enable_transactions",
            SettingTypes.yesOrNo(),
            "true",
            "Whether transactions over several requests are served.");
    static final Setting<Duration> TRANSACTION_TIMEOUT = new Setting<>(
            SECTION,
            "transaction_timeout",
            SettingTypes.time(Duration.ofSeconds(1), Duration.ofHours(24), Duration.ofSeconds(1)),
            "30",
            "Seconds after which one that nobody ended is undone.");

    static final List<Setting<?>> ALL = List.of(
            NODE_ID,
            NAME,
            PEERS,
            JOIN,
            RAFT_PORT,
            SECRET_FILE,
            SECRET,
            CERTIFICATE,
            KEY,
            CA,
            HEARTBEAT_INTERVAL,
            ELECTION_TIMEOUT,
            MAX_CLOCK_SKEW,
            WATCHDOG_TIMEOUT,
            SHARDS,
            REPLICATION_FACTOR,
            MOVE_BYTES_PER_SECOND,
            ENABLE_TRANSACTIONS,
            TRANSACTION_TIMEOUT);

    private ClusterSettings() {}

    private static boolean isAddress(String text) {
        Matcher matcher = HOST_AND_PORT.matcher(text);
        return text.isEmpty() || (matcher.matches() && Integer.parseInt(matcher.group(2)) <= 65_535);
    }

    private static ServerConfig.@Nullable MemberFiles certificate(SettingValues values) {
        Path certificate = values.get(CERTIFICATE).orElse(null);
        Path key = values.get(KEY).orElse(null);
        Path ca = values.get(CA).orElse(null);
        return certificate == null || key == null || ca == null
                ? null
                : new ServerConfig.MemberFiles(certificate, key, ca);
    }

    static ServerConfig.Cluster config(SettingValues values) {
        String own = values.get(NODE_ID);
        String join = values.get(JOIN);
        // An own entry is accepted, so that all nodes can be given the same list.
        Map<Boolean, List<Peer>> peers = values.get(PEERS).stream()
                .collect(Collectors.partitioningBy(peer -> peer.id().equals(own)));
        return new ServerConfig.Cluster(
                own,
                values.get(NAME),
                peers.getOrDefault(false, List.of()),
                peers.getOrDefault(true, List.of()).stream().findFirst().orElse(null),
                Optional.of(join).filter(text -> !text.isEmpty()).orElse(null),
                values.get(RAFT_PORT),
                Optional.of(values.get(SECRET)).filter(text -> !text.isEmpty()).orElse(null),
                values.get(SECRET_FILE).orElse(null),
                certificate(values),
                values.get(HEARTBEAT_INTERVAL),
                values.get(ELECTION_TIMEOUT),
                values.get(MAX_CLOCK_SKEW),
                values.get(SHARDS),
                values.get(REPLICATION_FACTOR),
                values.get(MOVE_BYTES_PER_SECOND),
                values.get(ENABLE_TRANSACTIONS),
                values.get(TRANSACTION_TIMEOUT),
                values.get(WATCHDOG_TIMEOUT),
                false);
    }
}
