package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.PATH_OR_NONE;
import static io.blockdb.settings.SettingTypes.TB;
import static io.blockdb.settings.SettingTypes.TCP_PORT;
import static io.blockdb.settings.SettingTypes.TRUE_OR_FALSE;
import static io.blockdb.settings.SettingTypes.list;
import static io.blockdb.settings.SettingTypes.orNone;
import static io.blockdb.settings.SettingTypes.size;
import static io.blockdb.settings.SettingTypes.text;
import static io.blockdb.settings.SettingTypes.time;
import static io.blockdb.settings.SettingTypes.whole;

import io.blockdb.proof.ShardLayout;
import io.blockdb.settings.Peer;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The settings in the {@code [cluster]} section: replication, sharding and transactions. */
public final class ClusterSettings {
    static final SettingTable TABLE = new SettingTable("cluster", "Replication, sharding and transactions.");

    private static final Pattern LEDGER_NAME = Pattern.compile("[!-*,-~]{1,200}");

    public static final Setting<String> NODE_ID = TABLE.declare(
                    "node_id", text("a name of letters, digits, '.', '_' and '-'", Peer::isName), "node1")
            .flag("--node-id", "--cluster-id")
            .variable("BLOCKDB_CLUSTER_ID", "BLOCKDB_NODE_ID")
            .help("This node's ID, which must be unique in the cluster.");
    public static final Setting<String> NAME = TABLE.declare(
                    "name",
                    text(
                            "printable ASCII without space and '+'",
                            name -> LEDGER_NAME.matcher(name).matches()),
                    "blockdb")
            .help("Name of the cluster and its ledger. It is part of every checkpoint and cannot be changed.");
    /**
     * The cluster's members. The list may include this node, so that all nodes can be given the same one.
     * {@link ServerConfig#peers} returns it without this node.
     */
    public static final Setting<List<Peer>> PEERS = TABLE.declare(
                    "peers",
                    list(
                            "a list of nodes such as [\"node2:10.0.0.2:8080\"], each id:host:port or id:host:port:raftport",
                            Peer::parse),
                    "")
            .flag("--peers")
            .variable("BLOCKDB_PEERS")
            .help(
                    "The other members, each as \"id:host:port\". Append \":raftport\" if the Raft port is not port +",
                    "1000. Without peers or join, a new server runs stand-alone.");

    public static final Setting<Optional<String>> JOIN = TABLE.declare(
                    "join",
                    orNone(text(
                            "a member's address such as \"10.0.0.1:8080\"",
                            text -> Peer.parseWithOrWithoutId(text).isPresent())),
                    "")
            .flag("--join")
            .help("Joins a running cluster through any member, given as \"host:port\" or in the format of peers.");
    public static final Setting<Integer> RAFT_PORT = TABLE.declare("raft_port", TCP_PORT, "0")
            .flag("--raft-port")
            .help("Raft port, for traffic between members. 0 means server.port + 1000.");
    public static final Setting<Optional<Path>> SECRET_FILE = TABLE.declare("secret_file", PATH_OR_NONE, "")
            .help(
                    "File containing the shared cluster secret (at least 32 characters), which secures the Raft",
                    "port. Alternatively, set CLUSTER_SECRET to the secret.");
    public static final Setting<Optional<String>> SECRET = TABLE.declare(
                    "secret", orNone(text("a secret of at least 32 characters", secret -> secret.length() >= 32)), "")
            .variable("CLUSTER_SECRET")
            .secret()
            .help("The secret that all nodes share.");
    public static final Setting<Optional<Path>> CERTIFICATE = TABLE.declare("certificate", PATH_OR_NONE, "")
            .help(
                    "PEM file containing this node's certificate for the Raft port, as an alternative to a shared",
                    "secret.");
    public static final Setting<Optional<Path>> KEY = TABLE.declare("key", PATH_OR_NONE, "")
            .help(
                    "PEM file containing the certificate's private key. If it is encrypted, set",
                    "tls.key_password_file.");
    public static final Setting<Optional<Path>> CA = TABLE.declare("ca", PATH_OR_NONE, "")
            .help(
                    "PEM file containing the CAs that issue node certificates. Anyone with such a certificate can",
                    "join.");
    public static final Setting<Duration> HEARTBEAT_INTERVAL = TABLE.declare(
                    "heartbeat_interval",
                    time(Duration.ofMillis(10), Duration.ofMinutes(1), Duration.ofMillis(1)),
                    "150")
            .help("Milliseconds between leader heartbeats; at most half of election_timeout.");
    public static final Setting<Duration> ELECTION_TIMEOUT = TABLE.declare(
                    "election_timeout", time(Duration.ofMillis(50), Duration.ofMinutes(5), Duration.ofMillis(1)), "500")
            .help("Milliseconds without a heartbeat before a follower starts a leader election.");
    public static final Setting<Duration> MAX_CLOCK_SKEW = TABLE.declare(
                    "max_clock_skew", time(Duration.ofMillis(10), Duration.ofHours(1), Duration.ofMillis(1)), "1000")
            .help(
                    "Clock skew between nodes, in milliseconds, above which a warning is reported. A node that",
                    "exceeds it relative to most others cannot be the leader.");
    public static final Setting<Duration> WATCHDOG_TIMEOUT = TABLE.declare(
                    "watchdog_timeout", time(Duration.ZERO, Duration.ofHours(1), Duration.ofSeconds(1)), "20")
            .help(
                    "Seconds without progress before a lagging node reconnects. After twice this time, it restarts",
                    "Raft. 0 disables the watchdog.");
    public static final Setting<Integer> SHARDS = TABLE.declare("shards", whole(1, ShardLayout.SHARDS_MAX), "1")
            .flag("--shards")
            .help(
                    "Number of shards, each with its own ledger. Identical on all nodes, and fixed at cluster",
                    "creation.");
    public static final Setting<Integer> REPLICATION_FACTOR = TABLE.declare("replication_factor", whole(3, 9), "3")
            .help("Number of replicas per shard, fixed at cluster creation. Shard 0 is replicated to all nodes.");
    public static final Setting<Long> MOVE_BYTES_PER_SECOND = TABLE.declare(
                    "move_bytes_per_second", size(0, TB), "32MB")
            .help("Rate limit for copying a shard to this node. \"0B\" means unlimited.");
    public static final Setting<Boolean> ENABLE_TRANSACTIONS = TABLE.declare(
                    "enable_transactions", TRUE_OR_FALSE, "true")
            .help("Enables interactive transactions, which span several requests.");
    public static final Setting<Duration> TRANSACTION_TIMEOUT = TABLE.declare(
                    "transaction_timeout",
                    time(Duration.ofSeconds(1), Duration.ofHours(24), Duration.ofSeconds(1)),
                    "30")
            .help("Seconds after which an open transaction is aborted.");

    private ClusterSettings() {}
}
