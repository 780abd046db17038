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

/** Makes a member's configuration from the server's settings. */
final class MemberSettings {
    private MemberSettings() {}

    /**
     * The configuration of this server's member.
     *
     * @throws UnavailableException if this server's own address is not known yet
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
                true, // Whether it may be unprotected was decided when the server started (Exposure).
                AccessPolicy.of(config).text(),
                config.get(DatabaseSettings.LEDGER_ID).orElse(null),
                founderCheck);
    }

    /** What this server shows to other members; null for nothing. */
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
     * The host under which the other members reach this one: the one in its own entry in the list of peers, else the
     * one that it listens on. A server that listens on all addresses takes the one from which it reaches a peer.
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
                    socket.connect(address); // Chooses a route, and sends nothing.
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
