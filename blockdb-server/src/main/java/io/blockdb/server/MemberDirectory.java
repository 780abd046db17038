package io.blockdb.server;

import io.blockdb.db.BlockDb;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.recovery.PeerFile;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Peer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes a server that starts on a cluster member's data directory run as that member, even if its settings name no
 * cluster. Running standalone would fork the ledger's history.
 */
final class MemberDirectory {
    private MemberDirectory() {}

    /**
     * Adds the node id, address and shard layout from a member's data directory to the settings. Returns the settings
     * unchanged if they name peers or a server to join, or if the directory is not a member's.
     *
     * @throws IOException if the server would not listen at the address where the other members expect it
     */
    static ServerConfig applyTo(ServerConfig config) throws IOException {
        Path directory = config.get(DatabaseSettings.DATA_DIR);
        // Check for the member's marker file first, so that a standalone server loads no Raft classes.
        if (!config.peers().isEmpty()
                || config.get(ClusterSettings.JOIN).isPresent()
                || !Files.exists(DataDirectory.memberMarkIn(directory))) {
            return config;
        }
        boolean recovers =
                Files.exists(directory.resolve("raft/RECOVER")) || Files.exists(directory.resolve("raft/RECOVERING"));
        PeerFile member = read(directory, recovers);
        boolean named = !config.get(ClusterSettings.NODE_ID)
                .equals(ServerConfig.defaults().get(ClusterSettings.NODE_ID));
        String name = named || member == null ? config.get(ClusterSettings.NODE_ID) : member.nodeId();
        Peer own = config.ownPeer();
        if (own == null && member != null && !member.raftAddress().isEmpty() && !recovers) {
            own = formerAddress(config, name, member.raftAddress());
        }
        ShardLayout layout = config.get(ClusterSettings.SHARDS) == 1 ? layout(config) : null;
        return config.asMember(
                name,
                own,
                layout == null ? config.get(ClusterSettings.SHARDS) : layout.count(),
                layout == null ? config.get(ClusterSettings.REPLICATION_FACTOR) : layout.replicas());
    }

    /**
     * Reads the member's peer file. During a cluster recovery, which replaces that file, an unreadable one yields null
     * instead of an error.
     */
    private static @Nullable PeerFile read(Path directory, boolean recovers) throws IOException {
        try {
            return PeerFile.read(new DiskFileSystem(), directory);
        } catch (IOException e) {
            if (recovers) {
                return null;
            }
            throw e;
        }
    }

    /**
     * Returns the member's address as the cluster knows it, after checking that a server that listens on the configured
     * host is reachable at that address. The listening host is never taken from the directory, because a server must
     * not expose itself to the network unless configured to.
     */
    private static Peer formerAddress(ServerConfig config, String name, String raftAddress) throws IOException {
        Peer known = Peer.at(raftAddress);
        String listening = config.get(ServerSettings.HOST);
        if (!reaches(known.host(), listening)) {
            throw new IOException(config.get(DatabaseSettings.DATA_DIR) + " belongs to member '" + name
                    + "' of a cluster, which expects it at " + raftAddress + ", but this server would listen on "
                    + listening + ". Start it with its former --host, or with --peers to move it");
        }
        return new Peer(name, known.host(), config.get(ServerSettings.PORT), known.port());
    }

    private static boolean reaches(String host, String listening) throws UnknownHostException {
        InetAddress bound = InetAddress.getByName(listening);
        try {
            return bound.isAnyLocalAddress()
                    || List.of(InetAddress.getAllByName(host)).contains(bound);
        } catch (UnknownHostException notYet) {
            return true; // The name's DNS record may appear only after this server has started.
        }
    }

    private static @Nullable ShardLayout layout(ServerConfig config) throws IOException {
        Path directory = config.get(DatabaseSettings.DATA_DIR);
        if (!Files.exists(directory.resolve("shards"))) {
            return null;
        }
        try (BlockDb first = BlockDb.open(directory, config.options().withReadOnly(true))) {
            return first.shard().layout();
        }
    }
}
