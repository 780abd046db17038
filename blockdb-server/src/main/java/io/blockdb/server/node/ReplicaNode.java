package io.blockdb.server.node;

import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Clocks;
import io.blockdb.db.Commit;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Engine;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.io.Environment;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.raft.RaftMember;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.raft.membership.MemberState;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.Consistency;
import io.blockdb.service.ErasedValue;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The node for a cluster member's replica of one ledger. Reads are served from the local replica, and writes are
 * replicated to all members that hold the ledger.
 *
 * <p>Threading: thread-safe.
 */
abstract class ReplicaNode extends LocalNode {
    private static final String CANDIDATE = "Candidate";

    final ServerConfig config;
    final Environment.Clock clock;

    ReplicaNode(ServerConfig config, DiskSpaceMonitor disk, Environment.Clock clock) {
        super(disk);
        this.config = config;
        this.clock = clock;
    }

    @Override
    public InstantSource clock() {
        return clock::instant;
    }

    @Override
    public Clocks clocks(long newestBlock) {
        long time = clock.micros();
        return new Clocks(time, time + clock.jumpMicros(), newestBlock);
    }

    /** Returns the replica, whether or not it serves, or null if there is none now. */
    abstract @Nullable RaftMember started();

    /** Returns the replica if it serves, and otherwise throws with the reason. */
    abstract RaftMember member() throws UnavailableException;

    abstract boolean isStopped();

    @Override
    public @Nullable ClusterRole clusterRole() {
        try {
            RaftMember replica = member();
            return new ClusterRole(
                    replica.isLeader(),
                    !replica.leaderId().isEmpty(),
                    replica.lagMillis(),
                    replica.reconnects(),
                    replica.restarts());
        } catch (UnavailableException e) {
            return null;
        }
    }

    @Override
    public Checkpoint cosigned(Checkpoint own) throws IOException {
        return member().cosigned(own);
    }

    @Override
    public Checkpoint cosignedCheckpoint() throws IOException {
        return member().cosignedCheckpoint();
    }

    @Override
    public Checkpoint cosignedCheckpoint(long blocks, int signatures) throws IOException {
        return member().cosignedCheckpoint(blocks, signatures);
    }

    @Override
    public List<ErasedValue.Member> awaitErased(Commit erasure, Duration patience) throws UnavailableException {
        return member().awaitErased(erasure, patience).stream()
                .map(each -> new ErasedValue.Member(each.nodeId(), each.reachable(), each.overwritten(), each.purged()))
                .toList();
    }

    @Override
    public BlockDb database() throws UnavailableException {
        return member().openDatabase();
    }

    @Override
    public List<DutyStatus> duties() throws UnavailableException {
        return Stream.concat(database().duties().stream(), member().duties().stream())
                .toList();
    }

    @Override
    Throwable failed(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        RaftMember replica = started();
        boolean leaderless =
                replica != null && !isStopped() && replica.leaderId().isEmpty();
        return leaderless && cause instanceof ReadOnlyException ? new NoLeaderException(cause) : cause;
    }

    @Override
    UnavailableException closed(BlockDb used, IllegalStateException failure) {
        if (!isStopped()) {
            throw failure;
        }
        return new UnavailableException("the server is stopping");
    }

    @Override
    public String ledgerId() {
        try {
            LedgerId id = database().engine().ledgerId();
            return id == null ? "" : id.toString();
        } catch (UnavailableException e) {
            return "";
        }
    }

    @Override
    public NodeStatus status() {
        if (isStopped()) {
            return new NodeStatus(NodeStatus.State.STOPPED, "the server is stopping");
        }
        RaftMember replica;
        try {
            replica = member();
        } catch (UnavailableException e) {
            return new NodeStatus(
                    isRemoved() ? NodeStatus.State.REMOVED : NodeStatus.State.STARTING, String.valueOf(e.getMessage()));
        }
        Throwable failure = replica.failure();
        if (failure == null) {
            failure = replica.openDatabase().engine().writeFailure();
        }
        if (failure != null) {
            return new NodeStatus(
                    NodeStatus.State.READ_ONLY,
                    "this member no longer follows the cluster, and has to be restarted: " + failure.getMessage());
        }
        Throwable delay = replica.delay();
        if (delay != null) {
            return new NodeStatus(
                    delay instanceof DiskFullException ? NodeStatus.State.DISK_FULL : NodeStatus.State.READ_ONLY,
                    "this member cannot apply writes now and keeps trying: " + delay.getMessage());
        }
        if (replica.leaderId().isEmpty()) {
            String waiting = replica.state().waitingFor();
            return new NodeStatus(
                    NodeStatus.State.READ_ONLY,
                    "the cluster has no leader now: a majority of its members must reach each other"
                            + (waiting.isEmpty() ? "" : ". This server is " + waiting));
        }
        String refusal = replica.writeRefusal();
        if (!refusal.isEmpty()) {
            return new NodeStatus(NodeStatus.State.READ_ONLY, refusal);
        }
        NodeStatus status = writable(replica.openDatabase());
        String lag = replica.problem();
        return status.healthy()
                ? new NodeStatus(
                        status.state(), lag.isEmpty() ? replica.clockWarning() : "this member is behind: " + lag)
                : status;
    }

    private boolean isRemoved() {
        RaftMember replica = started();
        MemberState state = replica == null ? null : replica.state();
        return state instanceof MemberState.Leaving || state instanceof MemberState.Removed;
    }

    @Override
    public ClusterStatus cluster() {
        RaftMember replica = started();
        if (replica == null || isStopped()) {
            return new ClusterStatus(
                    config.get(ClusterSettings.NAME),
                    nodeId(),
                    CANDIDATE,
                    isStopped() ? "stopped" : "starting",
                    0,
                    "",
                    List.of(),
                    0,
                    "");
        }
        List<MemberStatus> members = replica.members();
        MemberStatus self = members.get(0);
        long now = clock.micros();
        long longest = members.stream().mapToLong(MemberStatus::blocks).max().orElse(0);
        return new ClusterStatus(
                config.get(ClusterSettings.NAME),
                nodeId(),
                state(self),
                replica.state().phase(),
                self.term(),
                self.leaderId(),
                members.stream()
                        .map(each -> member(replica, each, longest, now))
                        .toList(),
                Math.max(0, self.blocks() - 1),
                self.headHash());
    }

    private static ClusterStatus.Member member(RaftMember own, MemberStatus status, long longest, long now) {
        long lag = longest - status.blocks();
        return new ClusterStatus.Member(
                status.nodeId(),
                status.httpAddress().isEmpty() ? status.raftAddress() : status.httpAddress(),
                state(status),
                status.lastContactMillis() < 0 ? 0 : now - TimeUnit.MILLISECONDS.toMicros(status.lastContactMillis()),
                Math.max(0, status.blocks() - 1),
                status.headHash(),
                lag,
                lag == 0 ? 0 : ageMillis(own.openDatabase().engine(), status.blocks(), now),
                status.clockOffsetMillis(),
                status.holdsErased(),
                status.problem());
    }

    /**
     * Returns the age in milliseconds of the block at a height, or of the newest block if the ledger is shorter.
     * Returns 0 if the block cannot be read.
     */
    private static long ageMillis(Engine engine, long height, long now) {
        LedgerPoint head = engine.head();
        try {
            return head == null
                    ? 0
                    : Math.max(
                                    0,
                                    now
                                            - engine.pointAt(Math.min(height + 1, head.blocks()))
                                                    .timestamp())
                            / 1000;
        } catch (IOException unreadable) {
            return 0;
        }
    }

    private static String state(MemberStatus status) {
        if (!status.reachable()) {
            return "Unreachable";
        }
        return switch (status.role()) {
            case "LEADER" -> "Leader";
            case "FOLLOWER" -> "Follower";
            default -> CANDIDATE;
        };
    }

    @Override
    public String nodeId() {
        return config.get(ClusterSettings.NODE_ID);
    }

    @Override
    public CompletableFuture<Void> awaitCurrent(Consistency consistency, long maxLagMillis)
            throws UnavailableException {
        RaftMember replica = member();
        boolean current = switch (consistency) {
            case LINEARIZABLE -> false;
            case LEADER -> replica.isLeader();
            case BOUNDED -> replica.lagMillis() <= maxLagMillis;
            case EVENTUAL -> true;
        };
        return current
                ? CompletableFuture.completedFuture(null)
                : replica.awaitCurrent()
                        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(failed(failure)));
    }

    @Override
    public String leaderId() {
        RaftMember replica = started();
        return replica == null ? "" : replica.leaderId();
    }

    @Override
    public CompletableFuture<byte[]> ask(String otherNode, byte[] question) {
        try {
            return member().ask(otherNode, question);
        } catch (UnavailableException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
