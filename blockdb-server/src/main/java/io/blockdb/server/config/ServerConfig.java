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
 * The settings in force: {@code config.get(LimitSettings.KEY_SIZE)}. The other methods say what follows from several
 * settings.
 *
 * <p>Threading: immutable.
 */
public final class ServerConfig implements SettingValues {
    private final Map<Setting<?>, Object> values = new HashMap<>();
    private final @Nullable Bucket backupBucket;
    /** Whether the data directory is that of a member, whatever the settings say. */
    private final boolean member;

    /** @param variables those of the environment, which have the credentials of the backup's bucket */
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

    /** The defaults of all settings. */
    public static ServerConfig defaults() {
        return of(Map.of());
    }

    /**
     * The defaults, except for some settings. For a server inside another program.
     *
     * @param settings values by the full name of the setting, such as {@code server.port}, written as in the
     *     environment
     * @throws IllegalArgumentException if a setting does not exist or does not accept its value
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

    /** Leaves out the values, because also an address may contain a secret. */
    @Override
    public String toString() {
        return "the settings of " + get(ClusterSettings.NODE_ID);
    }

    /** The engine's options. */
    public Options options() {
        return DatabaseSettings.options(this)
                .withLedgerName(get(ClusterSettings.NAME))
                .withNodeName(get(ClusterSettings.NODE_ID));
    }

    /** Where the continuous backup is; null: there is none. */
    public @Nullable Bucket backupBucket() {
        return backupBucket;
    }

    /** Whether the server speaks TLS. It has a certificate and a key then. */
    public boolean speaksTls() {
        return get(TlsSettings.CERTIFICATE).isPresent();
    }

    /** Whether the server speaks the protocol of Redis. */
    public boolean speaksRedis() {
        return get(RedisSettings.PORT) != 0;
    }

    /** Whether this node is part of a cluster, or is about to join one. With shards, one node is a cluster too. */
    public boolean clustered() {
        return member || !peers().isEmpty() || get(ClusterSettings.JOIN).isPresent() || get(ClusterSettings.SHARDS) > 1;
    }

    /** The other nodes, without this one. */
    public List<Peer> peers() {
        return get(ClusterSettings.PEERS).stream().filter(peer -> !isOwn(peer)).toList();
    }

    /** This node's entry in the list of peers, which says how the others reach it; null: there is none. */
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
     * The same settings for a detached copy. They name nothing that the original uses: no member, bucket, anchor or
     * key. With shards the copy has a port for members, so it gets a secret that nobody knows.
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

    /** The same settings with {@code cluster.join} set to the address of a member. */
    public ServerConfig joining(String address) {
        return new ServerConfig(this, Map.of(ClusterSettings.JOIN, Optional.of(address)), false);
    }

    /**
     * The same settings for the member that a data directory belongs to. They must name no other nodes.
     *
     * @param own where the other members look for it; null if that is not known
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
