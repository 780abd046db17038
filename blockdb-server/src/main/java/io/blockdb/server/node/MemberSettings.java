package io.blockdb.server.node;

import io.blockdb.db.Options;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberTimeouts;
import io.blockdb.raft.tls.ClusterSecret;
import io.blockdb.raft.tls.MemberCredentials;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Peer;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds a member's {@link MemberConfig} from the server's settings. */
final class MemberSettings {
    private MemberSettings() {}

    /**
     * Returns the cluster configuration for this server.
     *
     * @throws UnavailableException if this server's own address cannot be determined yet, because no peer's host name
     *     resolves
     */
    static MemberConfig of(
            ServerConfig config,
            Options options,
            @Nullable MemberCertificateLoader certificate,
            MemberConfig.FounderCheck founderCheck)
            throws IOException {
        List<Peer> peers = new ArrayList<>(config.peers());
        String join = config.get(ClusterSettings.JOIN).orElse(null);
        if (join != null) {
            peers.add(Peer.parseWithOrWithoutId(join).orElseThrow());
        }
        int raftPort = config.get(ClusterSettings.RAFT_PORT) == 0
                ? Peer.raftPort(config.get(ServerSettings.PORT))
                : config.get(ClusterSettings.RAFT_PORT);
        String host = advertisedHost(config.get(ServerSettings.HOST), config, peers);
        if (certificate != null) {
            certificate.expectHost(host);
        }
        return new MemberConfig(
                config.get(ClusterSettings.NODE_ID),
                config.get(ServerSettings.HOST),
                raftPort,
                host + ":" + raftPort,
                host + ":" + config.get(ServerSettings.PORT),
                peers.stream().map(peer -> peer.host() + ":" + peer.raftPort()).toList(),
                join != null,
                new MemberTimeouts(
                        config.get(ClusterSettings.HEARTBEAT_INTERVAL),
                        config.get(ClusterSettings.ELECTION_TIMEOUT),
                        config.get(ClusterSettings.MAX_CLOCK_SKEW),
                        config.get(ClusterSettings.WATCHDOG_TIMEOUT)),
                config.get(DatabaseSettings.DATA_DIR),
                options,
                credentials(config, certificate),
                true, // Exposure has already checked at startup whether the Raft port may be unprotected.
                AccessPolicy.of(config).text(),
                config.get(DatabaseSettings.LEDGER_ID).orElse(null),
                founderCheck);
    }

    /**
     * Returns the certificate or shared secret with which this server authenticates to other members, or null if it has
     * neither.
     */
    static @Nullable MemberCredentials credentials(ServerConfig config, @Nullable MemberCertificateLoader certificate)
            throws IOException {
        return certificate == null ? secret(config) : certificate.load();
    }

    private static @Nullable ClusterSecret secret(ServerConfig config) throws IOException {
        Path file = config.get(ClusterSettings.SECRET_FILE).orElse(null);
        String text = config.get(ClusterSettings.SECRET).orElse(null);
        if (text == null && file != null) {
            text = Files.readString(file).strip();
        }
        try {
            return text == null ? null : ClusterSecret.of(text);
        } catch (IllegalArgumentException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
    }

    /**
     * Returns the host at which the other members reach this server: the host of its own entry in the list of peers, or
     * else its listening address. A server that listens on all addresses uses the local address of its route to a peer.
     */
    private static String advertisedHost(String listening, ServerConfig config, List<Peer> peers) throws IOException {
        Peer own = config.ownPeer();
        if (own != null) {
            return own.host();
        }
        if (!InetAddress.getByName(listening).isAnyLocalAddress()) {
            return inUrl(listening);
        }
        if (peers.isEmpty()) {
            throw new IOException(
                    "a member that listens on all addresses must know its own: set --host, or name it in --peers");
        }
        for (Peer peer : peers) {
            InetSocketAddress address = new InetSocketAddress(peer.host(), peer.raftPort());
            if (!address.isUnresolved()) {
                try (DatagramSocket socket = new DatagramSocket()) {
                    socket.connect(address); // Only selects a route; UDP sends nothing here.
                    return inUrl(socket.getLocalAddress().getHostAddress());
                }
            }
        }
        throw new UnavailableException("no peer's name has an address yet: "
                + String.join(", ", peers.stream().map(Peer::host).toList()));
    }

    private static String inUrl(String host) {
        return host.contains(":") ? "[" + host + "]" : host;
    }
}
