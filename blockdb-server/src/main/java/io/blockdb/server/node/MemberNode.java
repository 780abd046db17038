package io.blockdb.server.node;

import io.blockdb.base.LedgerId;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.raft.MemberConfig;
import io.blockdb.raft.MemberRefusedException;
import io.blockdb.raft.MemberStatus;
import io.blockdb.raft.RaftMember;
import io.blockdb.server.config.ServerConfig;
import java.io.IOException;
import java.net.BindException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A member of a cluster. Reads are answered from this member's copy of the ledger; writes go to the whole cluster.
 *
 * <p>Threading: any thread. A thread of its own opens the database and waits until the member is in the cluster.
 */
public final class MemberNode extends LocalNode {
    private static final String CANDIDATE = "Candidate";
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ServerConfig config;
    private final Options options;
    private final Thread starting = new Thread(this::enter, "blockdb-member-start");
    private final CompletableFuture<RaftMember> entered = new CompletableFuture<>();

    private volatile @Nullable RaftMember member;
    private volatile String waitingFor = "the database is being opened";
    private volatile boolean stopped;
    private volatile Function<byte[], CompletableFuture<byte[]>> answers =
            question -> CompletableFuture.failedFuture(new UnavailableException("this server is starting"));

    private MemberNode(ServerConfig config, Options options) {
        super(new DiskWatch(
                options.environment().fileSystem(),
                config.database().dataDir(),
                config.database().diskWatermark()));
        this.config = config;
        this.options = options.withOpeningCancelled(() -> stopped);
    }

    /** Starts a member and returns at once. {@link #status} says what it waits for, {@link #awaitOpen} how that ended. */
    public static MemberNode start(ServerConfig config, Options options) {
        MemberNode node = new MemberNode(config, options);
        node.starting.setDaemon(true);
        node.starting.start();
        return node;
    }

    private void enter() {
        try {
            MemberConfig settings = settings();
            RaftMember started = startMember(settings);
            started.answerWith(question -> answers.apply(question));
            member = started;
            for (String reason = started.waitingFor(); !reason.isEmpty(); reason = started.waitingFor()) {
                if (stopped) {
                    throw new UnavailableException("the server is stopping");
                }
                waitingFor = reason;
                LockSupport.parkNanos(LOOK_NANOS);
            }
            entered.complete(started);
        } catch (IOException | RuntimeException | Error e) {
            waitingFor = "this server cannot become a member of the cluster: " + e.getMessage();
            entered.completeExceptionally(e);
        }
    }

    /** Names of hosts may get their addresses later than this server starts. */
    private MemberConfig settings() throws IOException {
        for (; ; ) {
            try {
                return MemberSettings.of(config, options);
            } catch (UnavailableException e) {
                if (stopped) {
                    throw e;
                }
                waitingFor = String.valueOf(e.getMessage());
                LockSupport.parkNanos(LOOK_NANOS);
            }
        }
    }

    private static RaftMember startMember(MemberConfig settings) throws IOException {
        try {
            return RaftMember.start(settings);
        } catch (IOException e) {
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                if (cause instanceof BindException) {
                    throw new IOException("cannot listen on " + settings.host() + ":" + settings.raftPort()
                            + ", the port for the other members: " + cause.getMessage());
                }
            }
            throw e;
        }
    }

    @Override
    public void awaitOpen() throws IOException {
        try {
            RaftMember unused = entered.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw new IllegalStateException("the member could not be started", e.getCause());
        }
    }

    @Override
    public CompletableFuture<?> opened() {
        return entered.copy();
    }

    /** This member, once it is in the cluster. */
    private RaftMember member() throws UnavailableException {
        RaftMember held = member;
        if (stopped) {
            throw new UnavailableException("the server is stopping");
        }
        if (held == null || !entered.isDone() || entered.isCompletedExceptionally()) {
            throw new UnavailableException(waitingFor);
        }
        // A member that was removed waits again.
        String reason = held.waitingFor();
        if (!reason.isEmpty()) {
            throw new UnavailableException(reason);
        }
        return held;
    }

    @Override
    public @Nullable ClusterRole clusterRole() {
        try {
            RaftMember held = member();
            return new ClusterRole(held.isLeader(), !held.leaderId().isEmpty(), held.lagMillis());
        } catch (UnavailableException e) {
            return null;
        }
    }

    @Override
    public Checkpoint cosignedCheckpoint() throws IOException {
        return member().cosignedCheckpoint();
    }

    @Override
    public List<ErasedOn> awaitErased(Commit erasure, Duration patience) throws UnavailableException {
        return member().awaitErased(erasure, patience).stream()
                .map(each -> new ErasedOn(each.nodeId(), each.reachable(), each.overwritten(), each.purged()))
                .toList();
    }

    @Override
    public BlockDb database() throws UnavailableException {
        return member().database();
    }

    @Override
    Throwable failed(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        RaftMember held = member;
        boolean leaderless = held != null && !stopped && held.leaderId().isEmpty();
        return leaderless && cause instanceof ReadOnlyException ? new NoLeaderException(cause) : cause;
    }

    @Override
    UnavailableException closed(BlockDb taken, IllegalStateException failure) {
        if (!stopped) {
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
    public long openings() {
        return entered.isDone() ? 1 : 0;
    }

    @Override
    public NodeStatus status() {
        if (stopped) {
            return new NodeStatus(NodeStatus.State.STOPPED, "the server is stopping");
        }
        RaftMember held;
        try {
            held = member();
        } catch (UnavailableException e) {
            return new NodeStatus(NodeStatus.State.STARTING, String.valueOf(e.getMessage()));
        }
        Throwable failure = held.failure();
        if (failure == null) {
            failure = held.database().engine().writeFailure();
        }
        if (failure != null) {
            return new NodeStatus(
                    NodeStatus.State.READ_ONLY,
                    "this member no longer follows the cluster, and has to be restarted: " + failure.getMessage());
        }
        Throwable delay = held.delay();
        if (delay != null) {
            return new NodeStatus(
                    delay instanceof DiskFullException ? NodeStatus.State.DISK_FULL : NodeStatus.State.READ_ONLY,
                    "this member cannot apply writes now and keeps trying: " + delay.getMessage());
        }
        if (held.leaderId().isEmpty()) {
            return new NodeStatus(
                    NodeStatus.State.READ_ONLY,
                    "the cluster has no leader now: a majority of its members must reach each other");
        }
        NodeStatus status = writable(held.database());
        return status.healthy() ? new NodeStatus(status.state(), held.clockWarning()) : status;
    }

    @Override
    public ClusterStatus cluster() {
        RaftMember held = member;
        if (held == null || stopped) {
            return new ClusterStatus(options.ledgerName(), nodeId(), CANDIDATE, 0, "", List.of(), 0, "");
        }
        List<MemberStatus> members = held.members();
        MemberStatus self = members.get(0);
        long now = options.environment().clock().micros();
        long longest = members.stream().mapToLong(MemberStatus::blocks).max().orElse(0);
        return new ClusterStatus(
                options.ledgerName(),
                nodeId(),
                state(self),
                self.term(),
                self.leaderId(),
                members.stream().map(each -> member(held, each, longest, now)).toList(),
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
                lag == 0 ? 0 : own.ageMillis(status.blocks()),
                status.clockOffsetMillis(),
                status.holdsErased());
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
        return config.cluster().nodeId();
    }

    @Override
    public CompletableFuture<Void> awaitCurrent(Consistency consistency, long maxLagMillis)
            throws UnavailableException {
        RaftMember held = member();
        boolean current = switch (consistency) {
            case LINEARIZABLE -> false;
            case LEADER -> held.isLeader();
            case BOUNDED -> held.lagMillis() <= maxLagMillis;
            case EVENTUAL -> true;
        };
        return current
                ? CompletableFuture.completedFuture(null)
                : held.awaitCurrent().exceptionallyCompose(failure -> CompletableFuture.failedFuture(failed(failure)));
    }

    @Override
    public String leaderId() {
        RaftMember held = member;
        return held == null ? "" : held.leaderId();
    }

    @Override
    public CompletableFuture<byte[]> ask(String otherNode, byte[] question) {
        try {
            return member().ask(otherNode, question);
        } catch (UnavailableException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public void answerWith(Function<byte[], CompletableFuture<byte[]>> handler) {
        answers = handler;
    }

    /** A change of the members. */
    private interface Change {
        void on(RaftMember member) throws IOException;
    }

    @Override
    public void addMember(String nodeId, String raftAddress) throws IOException {
        change(held -> held.add(nodeId, raftAddress));
    }

    @Override
    public void removeMember(String nodeId) throws IOException {
        change(held -> held.remove(nodeId));
    }

    private void change(Change change) throws IOException {
        RaftMember held = member();
        try {
            change.on(held);
        } catch (MemberRefusedException e) {
            throw new ChangeRefusedException(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new UnavailableException("the members were not changed: " + e.getMessage());
        }
    }

    @Override
    public void close() throws IOException {
        stopped = true;
        boolean interrupted = false;
        while (starting.isAlive()) {
            try {
                starting.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        RaftMember held = member;
        if (held != null) {
            held.close();
        }
    }
}
