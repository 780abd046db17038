package io.blockdb.server.node;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.io.Environment;
import io.blockdb.raft.LeadershipTransfer;
import io.blockdb.service.Consistency;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The node of a standalone server, whose database only this process writes. {@link DatabaseSupervisor} reopens the
 * database after a failed write, and {@link DiskSpaceMonitor} rejects writes while the disk is nearly full.
 *
 * <p>Threading: thread-safe.
 */
public final class EmbeddedNode extends LocalNode {
    private static final CompletableFuture<Void> CURRENT = CompletableFuture.completedFuture(null);

    private final DatabaseSupervisor supervisor;
    private final String nodeId;
    private final String address;
    private final String ledgerName;
    private volatile Supplier<String> warning = () -> "";

    /** A step that must succeed before clients can write. While it throws, the database is served read-only. */
    @FunctionalInterface
    public interface BeforeWrites {
        void run() throws IOException;
    }

    private EmbeddedNode(
            Path directory,
            Options options,
            String nodeId,
            String address,
            long watermark,
            boolean authenticates,
            BeforeWrites beforeWrites) {
        super(new DiskSpaceMonitor(options.environment().fileSystem(), directory, watermark));
        this.supervisor = new DatabaseSupervisor(directory, options, authenticates, beforeWrites);
        this.nodeId = nodeId;
        this.address = address;
        this.ledgerName = options.ledgerName();
    }

    /**
     * Creates the node, and starts opening its database in the background. Nothing is served until the database is
     * open. {@link #awaitOpen} reports the result.
     *
     * @param directory the data directory
     * @param options the options for opening the database
     * @param nodeId this node's name
     * @param address the host and port of its HTTP interface
     * @param watermark the free space in bytes below which writes are rejected; it is above the engine's own reserve
     * @param authenticates whether writers must log in. If not, a ledger that has principals gets a recording gap
     */
    public static EmbeddedNode start(
            Path directory, Options options, String nodeId, String address, long watermark, boolean authenticates) {
        return start(directory, options, nodeId, address, watermark, authenticates, () -> {});
    }

    /** Starts a node that runs {@code beforeWrites} each time it has opened its database for writing. */
    public static EmbeddedNode start(
            Path directory,
            Options options,
            String nodeId,
            String address,
            long watermark,
            boolean authenticates,
            BeforeWrites beforeWrites) {
        EmbeddedNode node =
                new EmbeddedNode(directory, options, nodeId, address, watermark, authenticates, beforeWrites);
        node.supervisor.start();
        return node;
    }

    @Override
    public void awaitOpen() throws IOException {
        supervisor.awaitOpen();
    }

    @Override
    public CompletableFuture<?> opened() {
        return supervisor.opened();
    }

    @Override
    public BlockDb database() throws UnavailableException {
        BlockDb current = supervisor.currentDatabase();
        if (supervisor.isStopped()) {
            throw new UnavailableException("the server is stopping");
        }
        if (current == null) {
            throw new UnavailableException(supervisor.failureReason());
        }
        return current;
    }

    /**
     * Schedules a reopening if needed, and adds the reason why the database is read-only to a rejected write's
     * exception.
     */
    @Override
    Throwable failed(Throwable failure) {
        supervisor.reopenIfFailed();
        String failureReason = supervisor.failureReason();
        return failure instanceof ReadOnlyException && !failureReason.isEmpty()
                ? new ReadOnlyException(failureReason, failure)
                : failure;
    }

    /**
     * Returns a retryable error for a write that found the database closed, and so wrote nothing. Rethrows
     * {@code failure} if the database was not closed.
     */
    @Override
    UnavailableException closed(BlockDb used, IllegalStateException failure) {
        if (supervisor.currentDatabase() == used && !supervisor.isStopped()) {
            throw failure;
        }
        return new UnavailableException("the database is being reopened: retry the request");
    }

    @Override
    public String ledgerId() {
        return supervisor.ledgerId();
    }

    @Override
    public void reportWarning(Supplier<String> source) {
        warning = source;
    }

    @Override
    public ClusterHealth clusterHealth(boolean fresh) {
        String reason = warning.get();
        return reason.isEmpty()
                ? ClusterHealth.ALONE
                : new ClusterHealth(List.of(new ClusterHealth.Problem(0, nodeId, reason)), true, 0);
    }

    @Override
    public long openings() {
        return supervisor.openings();
    }

    @Override
    public NodeStatus status() {
        if (supervisor.isStopped()) {
            return new NodeStatus(NodeStatus.State.STOPPED, "the server is stopping");
        }
        BlockDb current = supervisor.currentDatabase();
        String failureReason = supervisor.failureReason();
        if (current == null) {
            return new NodeStatus(
                    supervisor.hasLostLock() ? NodeStatus.State.STOPPED : NodeStatus.State.STARTING, failureReason);
        }
        Throwable failure = current.engine().writeFailure();
        if (failure != null || !failureReason.isEmpty()) {
            return new NodeStatus(
                    NodeStatus.State.READ_ONLY,
                    failureReason.isEmpty()
                            ? "a write failed, and the database is about to be opened again: " + failure
                            : failureReason);
        }
        return writable(current);
    }

    @Override
    public ClusterStatus cluster() {
        BlockDb current = supervisor.isStopped() ? null : supervisor.currentDatabase();
        LedgerPoint head = current == null ? null : current.engine().head();
        long height = head == null ? 0 : head.blocks() - 1;
        String headHash = head == null ? "" : head.lastHash().toString();
        return new ClusterStatus(
                ledgerName,
                nodeId,
                "Leader",
                "serving",
                0,
                nodeId,
                List.of(new ClusterStatus.Member(
                        nodeId,
                        address,
                        "Leader",
                        Environment.system().clock().micros(),
                        height,
                        headHash,
                        0,
                        0,
                        0,
                        current != null && current.engine().pendingErasures() > 0,
                        "")),
                height,
                headHash);
    }

    @Override
    public String nodeId() {
        return nodeId;
    }

    @Override
    public CompletableFuture<Void> awaitCurrent(Consistency consistency, long maxLagMillis)
            throws UnavailableException {
        BlockDb unused = database();
        return CURRENT;
    }

    @Override
    public void addMember(String member, String raftAddress) throws IOException {
        throw alone();
    }

    @Override
    public void removeMember(String member) throws IOException {
        throw alone();
    }

    @Override
    public void transferLeadership(LeadershipTransfer.Request request, Consumer<LeadershipTransfer.Result> results)
            throws IOException {
        throw alone();
    }

    private static ChangeRefusedException alone() {
        return new ChangeRefusedException(
                "this server is not a member of a cluster: to create a cluster, start every server with"
                        + " --peers and a unique --cluster-id");
    }

    @Override
    public void close() throws IOException {
        supervisor.close();
    }
}
