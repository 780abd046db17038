package io.blockdb.server.node;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.io.Environment;
import io.blockdb.service.Consistency;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A database that only this process writes. After a failed write, {@link DatabaseSupervisor} opens it again. While the
 * disk is nearly full, {@link DiskSpaceMonitor} refuses writes.
 *
 * <p>Threading: any thread.
 */
public final class EmbeddedNode extends LocalNode {
    private static final CompletableFuture<Void> CURRENT = CompletableFuture.completedFuture(null);

    private final DatabaseSupervisor supervisor;
    private final String nodeId;
    private final String address;
    private final String ledgerName;
    private volatile Supplier<String> warning = () -> "";

    private EmbeddedNode(
            Path directory, Options options, String nodeId, String address, long watermark, boolean authenticates) {
        super(new DiskSpaceMonitor(options.environment().fileSystem(), directory, watermark));
        this.supervisor = new DatabaseSupervisor(directory, options, authenticates);
        this.nodeId = nodeId;
        this.address = address;
        this.ledgerName = options.ledgerName();
    }

    /**
     * Starts to open the database, and returns at once. Nothing is served until it is open. {@link #awaitOpen} reports
     * how that ended.
     *
     * @param directory the data directory
     * @param options how it is opened
     * @param nodeId what this node is called
     * @param address host and port of its HTTP interface
     * @param watermark free space in bytes below which writes are refused; the engine's own reserve lies below it
     * @param authenticates whether writers must log in. If not, a ledger with principals records a break
     */
    public static EmbeddedNode start(
            Path directory, Options options, String nodeId, String address, long watermark, boolean authenticates) {
        EmbeddedNode node = new EmbeddedNode(directory, options, nodeId, address, watermark, authenticates);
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
        BlockDb held = supervisor.currentDatabase();
        if (supervisor.isStopped()) {
            throw new UnavailableException("the server is stopping");
        }
        if (held == null) {
            throw new UnavailableException(supervisor.failureReason());
        }
        return held;
    }

    /** Tells a refused writer why the database is read-only. */
    @Override
    Throwable failed(Throwable failure) {
        supervisor.reopenIfFailed();
        String trouble = supervisor.failureReason();
        return failure instanceof ReadOnlyException && !trouble.isEmpty()
                ? new ReadOnlyException(trouble, failure)
                : failure;
    }

    /** The database was closed before the write began, so nothing was written. */
    @Override
    UnavailableException closed(BlockDb taken, IllegalStateException failure) {
        if (supervisor.currentDatabase() == taken && !supervisor.isStopped()) {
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
        BlockDb held = supervisor.currentDatabase();
        String trouble = supervisor.failureReason();
        if (held == null) {
            return new NodeStatus(
                    supervisor.hasLostLock() ? NodeStatus.State.STOPPED : NodeStatus.State.STARTING, trouble);
        }
        Throwable failure = held.engine().writeFailure();
        if (failure != null || !trouble.isEmpty()) {
            return new NodeStatus(
                    NodeStatus.State.READ_ONLY,
                    trouble.isEmpty()
                            ? "a write failed, and the database is about to be opened again: " + failure
                            : trouble);
        }
        return writable(held);
    }

    @Override
    public ClusterStatus cluster() {
        BlockDb held = supervisor.isStopped() ? null : supervisor.currentDatabase();
        LedgerPoint head = held == null ? null : held.engine().head();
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
                        held != null && held.engine().pendingErasures() > 0,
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
