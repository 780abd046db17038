package io.blockdb.server.config;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.Options;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Peer;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingValues;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The server's effective configuration. A single setting is read as in {@code config.get(LimitSettings.KEY_SIZE)}. The
 * other methods return derived values or modified copies.
 *
 * <p>Threading: immutable.
 */
public final class ServerConfig implements SettingValues {
    private final Map<Setting<?>, Object> values = new HashMap<>();
    private final @Nullable Bucket backupBucket;
    /**
     * Whether the data directory belongs to a cluster member. The server is then clustered even if the settings name no
     * peers.
     */
    private final boolean member;

    /**
     * Copies the effective value of every setting from {@code given}.
     *
     * @param variables the environment variables, which supply the credentials for the backup's bucket
     */
    ServerConfig(SettingValues given, Map<String, String> variables) {
        for (Setting<?> setting : Settings.ALL) {
            values.put(setting, given.get(setting));
        }
        this.backupBucket = given.get(BackupSettings.URL)
                .map(url -> BackupSettings.bucket(url, variables))
                .orElse(null);
        this.member = false;
    }

    private ServerConfig(ServerConfig before, Map<Setting<?>, Object> changes, boolean member) {
        values.putAll(before.values);
        values.putAll(changes);
        this.backupBucket = get(BackupSettings.URL).isEmpty() ? null : before.backupBucket;
        this.member = member;
    }

    /** Returns a configuration in which every setting has its default. */
    public static ServerConfig defaults() {
        return of(Map.of());
    }

    /**
     * Returns the defaults with the given overrides, for a server that is embedded in another program.
     *
     * @param settings values keyed by the setting's full name, such as {@code server.port}, and written as in
     *     environment variables
     * @throws IllegalArgumentException if a setting is unknown or its value is invalid
     */
    public static ServerConfig of(Map<String, String> settings) {
        ConfigErrors errors = new ConfigErrors();
        GivenValues values = new GivenValues();
        for (Map.Entry<String, String> entry : settings.entrySet()) {
            Setting<?> setting = Settings.named(entry.getKey());
            if (setting == null) {
                errors.unknown("", entry.getKey());
            } else {
                values.put(setting, entry.getValue(), SettingOrigin.given(entry.getKey()), errors);
            }
        }
        ConfigConstraints.check(values, errors);
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(String.join("\n", errors.list()));
        }
        return new ServerConfig(values, Map.of());
    }

    @Override
    @SuppressWarnings("unchecked") // each value has the type of its setting
    public <T> T get(Setting<T> setting) {
        return (T) Objects.requireNonNull(values.get(setting), "not a setting of the server");
    }

    /** Names only the node, and omits all other values, because even a URL may contain a secret. */
    @Override
    public String toString() {
        return "the settings of " + get(ClusterSettings.NODE_ID);
    }

    /** Returns the storage engine's options for this configuration. */
    public Options options() {
        return DatabaseSettings.options(this)
                .withLedgerName(get(ClusterSettings.NAME))
                .withNodeName(get(ClusterSettings.NODE_ID));
    }

    /** Returns the destination of the continuous backup, or null if there is no such backup. */
    public @Nullable Bucket backupBucket() {
        return backupBucket;
    }

    /** Returns whether TLS is enabled, in which case both a certificate and a key are configured. */
    public boolean speaksTls() {
        return get(TlsSettings.CERTIFICATE).isPresent();
    }

    /** Returns whether the Redis protocol is enabled. */
    public boolean speaksRedis() {
        return get(RedisSettings.PORT) != 0;
    }

    /**
     * Returns whether this node belongs to a cluster or is about to join one. A single node with several shards also
     * counts as a cluster.
     */
    public boolean clustered() {
        return member || !peers().isEmpty() || get(ClusterSettings.JOIN).isPresent() || get(ClusterSettings.SHARDS) > 1;
    }

    /** Returns the entries of {@code cluster.peers}, without this node's own. */
    public List<Peer> peers() {
        return get(ClusterSettings.PEERS).stream().filter(peer -> !isOwn(peer)).toList();
    }

    /**
     * Returns this node's own entry in {@code cluster.peers}, which is the address at which the others reach it, or
     * null if there is none.
     */
    public @Nullable Peer ownPeer() {
        return get(ClusterSettings.PEERS).stream()
                .filter(this::isOwn)
                .findFirst()
                .orElse(null);
    }

    private boolean isOwn(Peer peer) {
        return peer.id().equals(get(ClusterSettings.NODE_ID));
    }

    /**
     * Returns this configuration adapted for a detached copy of a database, which must not use the original's peers,
     * backup, anchors or signing key. A sharded copy still opens a Raft port, so the cluster secret is replaced by a
     * random one.
     */
    public ServerConfig detached() {
        ServerConfig defaults = defaults();
        Map<Setting<?>, Object> changes = new HashMap<>();
        List<Setting<?>> ofOriginal = List.of(
                ClusterSettings.JOIN,
                ClusterSettings.CERTIFICATE,
                DatabaseSettings.ANCHOR_PATH,
                DatabaseSettings.SIGNING_KEY);
        for (Setting<?> setting : Settings.ALL) {
            if (setting.outbound() || ofOriginal.contains(setting)) {
                changes.put(setting, defaults.get(setting));
            }
        }
        int port = get(ServerSettings.PORT);
        changes.put(
                ClusterSettings.PEERS,
                List.of(new Peer(get(ClusterSettings.NODE_ID), "127.0.0.1", port, Peer.raftPort(port))));
        changes.put(ClusterSettings.SECRET, Optional.of(UUID.randomUUID().toString()));
        return new ServerConfig(this, changes, false);
    }

    /** Returns a copy of this configuration with {@code cluster.join} set to a member's address. */
    public ServerConfig joining(String address) {
        return new ServerConfig(this, Map.of(ClusterSettings.JOIN, Optional.of(address)), false);
    }

    /**
     * Returns a copy with the node ID and shard layout of the cluster member that owns the data directory. The copy's
     * {@code cluster.peers} is replaced, so this configuration must name no other nodes.
     *
     * @param own the address at which the other members expect this member, or null if it is unknown
     */
    public ServerConfig asMember(String nodeId, @Nullable Peer own, int shards, int replicationFactor) {
        int raftPort = get(ClusterSettings.RAFT_PORT);
        List<Peer> peers = own == null ? List.of() : List.of(new Peer(nodeId, own.host(), own.port(), own.raftPort()));
        return new ServerConfig(
                this,
                Map.of(
                        ClusterSettings.NODE_ID, nodeId,
                        ClusterSettings.PEERS, peers,
                        ClusterSettings.RAFT_PORT, raftPort == 0 && own != null ? own.raftPort() : raftPort,
                        ClusterSettings.SHARDS, shards,
                        ClusterSettings.REPLICATION_FACTOR, replicationFactor),
                true);
    }
}
