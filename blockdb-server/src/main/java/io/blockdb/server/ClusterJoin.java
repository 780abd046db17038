package io.blockdb.server;

import io.blockdb.base.DaemonThreads;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerEntries;
import io.blockdb.db.MemberFiles;
import io.blockdb.io.DirectoryLock;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.FileErrorText;
import io.blockdb.server.config.NetworkExposure;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Peer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a running standalone server into a cluster member, for the Redis command {@code CLUSTERJOIN}. Two ledgers
 * cannot be merged, so the server must hold no user data. The server moves its own ledger aside ({@link JoinFiles}),
 * and restarts as a member. If the cluster rejects the join, the server moves its ledger back, and restarts standalone.
 *
 * <p>Threading: thread-safe. Each join runs on its own thread, because copying the cluster's ledger can outlast the
 * request.
 */
final class ClusterJoin {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterJoin.class);
    private static final int CONNECT_MILLIS = 5_000;
    private static final int PORT_MAX = 65_535;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final TableName TABLES = TableName.of("_tables");

    /** A fragment of the leader's error message when a running member already has this server's node id. */
    private static final String NAME_TAKEN = "is a member already";

    private final Server server;
    private final ServerConfig config;
    private final JoinFiles files;
    private final AtomicBoolean running = new AtomicBoolean();

    ClusterJoin(Server server, ServerConfig config, JoinFiles files) {
        this.server = server;
        this.config = config;
        this.files = files;
    }

    /**
     * Starts joining the cluster of the member at an HTTP address. The future completes once this server is a member.
     * It fails with the reason if the server cannot join, or is still joining after {@code server.request_timeout}.
     */
    CompletableFuture<?> start(String address) {
        if (!running.compareAndSet(false, true)) {
            return CompletableFuture.failedFuture(stillJoining());
        }
        CompletableFuture<?> result = new CompletableFuture<>();
        DaemonThreads.start("blockdb-join", () -> run(address, result));
        return result;
    }

    private void run(String address, CompletableFuture<?> result) {
        try {
            try {
                join(address, result);
            } finally {
                running.set(false);
            }
            result.complete(null);
        } catch (IOException | RuntimeException | Error e) {
            LOG.warn("CLUSTERJOIN failed: {}", FileErrorText.text(e));
            result.completeExceptionally(e);
        }
    }

    private void join(String address, CompletableFuture<?> result) throws IOException {
        if (MemberFiles.isDetached(config.get(DatabaseSettings.DATA_DIR))) {
            throw new IOException("this server has a detached copy, which joins no cluster");
        }
        if (server.isClustered()) {
            requireMemberWith(address);
            return;
        }
        requireNoData(server.node().database(), address);
        requireSettings(address);
        files.requireMovable(address);
        requireListening(address);
        LOG.info("Joining the cluster of {}", address);
        server.restart(() -> moveAside(address));
        awaitMembership(address, result);
    }

    private void requireMemberWith(String address) throws IOException {
        Node node = server.node();
        if (node.clusterRole() == null) {
            throw stillJoining();
        }
        List<String> members = node.cluster().members().stream()
                .map(ClusterStatus.Member::address)
                .toList();
        if (!members.contains(address)
                && !address.equals(
                        files.applyTo(config).get(ClusterSettings.JOIN).orElse(null))) {
            throw new IOException("this server is already in a cluster, whose members are " + String.join(", ", members)
                    + ". To join another one, " + startAnother(address));
        }
    }

    /**
     * Throws if the ledger has any entry or definition of a user table. Deleted and expired values also count, because
     * their history is data.
     */
    private static void requireNoData(BlockDb db, String address) throws IOException {
        try (LedgerEntries entries = db.ledgerEntries(Long.MAX_VALUE)) {
            while (entries.next()) {
                TableName table =
                        entries.table().equals(TABLES) ? entries.tableInfo().name() : entries.table();
                if (!table.isSystem()) {
                    throw new IOException("this server has data of its own (table '" + table + "'), and two ledgers"
                            + " cannot be merged. Copy the data with blockdb-cli export and import, and "
                            + startAnother(address));
                }
            }
        }
    }

    private void requireSettings(String address) throws IOException {
        if (config.get(DatabaseSettings.LEDGER_ID).isPresent()) {
            throw new IOException(
                    "database.ledger_id names this server's own ledger: set it to that of the cluster, and "
                            + startAnother(address));
        }
        int port = config.get(ServerSettings.PORT);
        if (port == 0 || (config.get(ClusterSettings.RAFT_PORT) == 0 && Peer.raftPort(port) > PORT_MAX)) {
            throw new IOException("a member needs fixed HTTP and Raft ports, but server.port is " + port
                    + ": restart the server with --port and --raft-port");
        }
        if (config.get(DatabaseSettings.ANCHOR_PATH).isPresent()) {
            throw new IOException("database.anchor_path ("
                    + config.get(DatabaseSettings.ANCHOR_PATH).get()
                    + ") belongs to this server's own ledger: choose a new path, and " + startAnother(address));
        }
        NetworkExposure exposure = NetworkExposure.of(config.joining(address));
        if (exposure.authenticated() && exposure.clustered() && !exposure.loopback()) {
            throw new IOException("this server requires authentication, but its Raft port would be open to anyone:"
                    + " restart it with the CLUSTER_SECRET of the cluster, or cluster.certificate");
        }
    }

    /**
     * Checks that the member's Raft port accepts connections, to catch a mistyped address before any client is
     * disconnected.
     */
    private static void requireListening(String address) throws IOException {
        Peer member = Peer.at(address);
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(member.host(), member.raftPort()), CONNECT_MILLIS);
        } catch (IOException e) {
            String why = e instanceof UnknownHostException ? "unknown host" : e.getMessage();
            throw new IOException(
                    "cannot reach " + member.host() + ":" + member.raftPort() + ", the Raft port of " + address
                            + " (" + why + "). Give the HTTP address of a server that runs with --peers"
                            + " or --join",
                    e);
        }
    }

    /**
     * Moves the closed database aside. First checks again that it has no user data, because clients could write until
     * it was closed.
     */
    private void moveAside(String address) throws IOException {
        DirectoryLock lock = files.lock();
        try (lock) {
            try (BlockDb db = BlockDb.open(
                    config.get(DatabaseSettings.DATA_DIR), config.options().withReadOnly(true))) {
                requireNoData(db, address);
            }
            files.begin(address);
        }
    }

    private void awaitMembership(String address, CompletableFuture<?> result) throws IOException {
        long end =
                System.nanoTime() + config.get(ServerSettings.REQUEST_TIMEOUT).toNanos();
        Node node = server.node();
        while (!node.opened().isDone()) {
            server.requireRunning();
            String cause = node.status().cause();
            if (cause.contains(NAME_TAKEN)) {
                server.restart(() -> {
                    files.abandon();
                    files.recover();
                });
                throw notJoined(cause);
            }
            if (System.nanoTime() - end > 0 && !result.isDone()) {
                if (!files.hasCopied()) {
                    server.restart(files::recover);
                    throw notJoined(cause + ". Check that " + address + " is in a cluster, and that both servers have"
                            + " the same CLUSTER_SECRET or certificate authority");
                }
                result.completeExceptionally(stillJoining());
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        if (node.opened().isCompletedExceptionally()) {
            String cause = node.status().cause();
            server.restart(files::recover);
            throw notJoined(cause);
        }
        files.finish();
        NetworkExposure.of(config.joining(address)).warnings().values().forEach(LOG::warn);
    }

    /**
     * Returns the error to report after an attempt to roll back a join. If a block of the cluster's ledger arrived
     * while this server was stopping, the join continues instead, and the error says so.
     */
    private IOException notJoined(String cause) {
        return server.isClustered()
                ? stillJoining()
                : new IOException("this server has not joined, and runs alone as before: " + cause);
    }

    private IOException stillJoining() {
        NodeStatus status = server.node().status();
        return new IOException("this server is still joining a cluster"
                + (status.cause().isEmpty() ? "" : " (" + status.cause() + ")")
                + ": repeat the command later, or watch /health/ready");
    }

    private static String startAnother(String address) {
        return "start a server with an empty data directory and --join " + address;
    }
}
