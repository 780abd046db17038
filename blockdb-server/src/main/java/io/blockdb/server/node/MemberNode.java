package io.blockdb.server.node;

import io.blockdb.db.BlockDb;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.raft.LeadershipTransfer;
import io.blockdb.raft.RaftMember;
import io.blockdb.raft.ShardedMember;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.clock.AgreedClock;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberConfig.FounderCheck;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.raft.membership.FormerCluster;
import io.blockdb.server.config.AuthSettings;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.NotServedException;
import io.blockdb.settings.DatabaseSettings;
import java.io.IOException;
import java.net.BindException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The node of a cluster member. Its own ledger is the cluster's only ledger, or shard 0.
 *
 * <p>Threading: thread-safe. A dedicated thread opens the database, and waits until the member has joined the cluster.
 */
public final class MemberNode extends ReplicaNode {

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final @Nullable NodeShards shards;
    private final Options options;
    private final FounderCheck founderCheck;

    /**
     * Why this server rejects writes until it is restarted, after a restore to a past point in time; empty if it
     * accepts them.
     */
    private final String readOnlyReason;

    private final @Nullable MemberCertificateLoader certificate;
    private final Thread startupThread = new Thread(this::enter, "blockdb-member-start");
    private final CompletableFuture<RaftMember> entered = new CompletableFuture<>();

    private volatile @Nullable RaftMember member;
    private volatile String waitingFor = "the database is being opened";
    private volatile @Nullable IOException founderRejection;
    private volatile boolean stopped;
    private volatile boolean stopAnnounced;
    private volatile Supplier<String> warning = () -> "";
    private final Map<String, Function<byte[], CompletableFuture<byte[]>>> topicHandlers = new ConcurrentHashMap<>();
    private volatile Function<byte[], CompletableFuture<byte[]>> defaultHandler =
            request -> CompletableFuture.failedFuture(new UnavailableException("this server is starting"));

    private volatile Vote vote = new Vote(List.of(), AccessPolicy.NONE);

    /** The majority's access policy, with the member statuses from which it was derived. */
    private record Vote(List<MemberStatus> members, AccessPolicy policy) {}

    private MemberNode(ServerConfig config, Options options, FounderCheck founderCheck) throws IOException {
        super(
                config,
                new DiskSpaceMonitor(
                        options.environment().fileSystem(),
                        config.get(DatabaseSettings.DATA_DIR),
                        config.get(DatabaseSettings.DISK_WATERMARK)),
                options.environment().clock());
        this.shards = config.get(ClusterSettings.SHARDS) > 1 ? new NodeShards(this) : null;
        this.founderCheck = founderCheck;
        this.certificate = certificateOf(config);
        String past = MemberFiles.refusalOfPastShards(config.get(DatabaseSettings.DATA_DIR));
        this.readOnlyReason = past.isEmpty() ? "" : past + ", and start the server again";
        this.options = (past.isEmpty() ? options : options.withReadOnly(true)).withOpeningCancelled(() -> stopped);
    }

    private static @Nullable MemberCertificateLoader certificateOf(ServerConfig config) {
        return config.get(ClusterSettings.CERTIFICATE).isPresent() ? new MemberCertificateLoader(config) : null;
    }

    /**
     * Starts a member in the background. {@link #status} reports what it is waiting for, and {@link #awaitOpen} the
     * result.
     *
     * @param founderCheck runs before this server forms a cluster from its ledger. Its failure aborts the start
     */
    public static MemberNode start(ServerConfig config, Options options, FounderCheck founderCheck) throws IOException {
        MemberNode node = new MemberNode(config, AgreedClock.install(options), founderCheck);
        node.startupThread.setDaemon(true);
        node.startupThread.start();
        return node;
    }

    /**
     * Converts a restored data directory to that of a standalone server, by deleting its list of members.
     *
     * @throws IOException if the directory's former cluster is still running
     */
    public static void leaveFormerCluster(ServerConfig config) throws IOException {
        FormerCluster.leave(
                new DiskFileSystem(),
                config.get(DatabaseSettings.DATA_DIR),
                MemberSettings.credentials(config, certificateOf(config)));
    }

    private void enter() {
        try {
            MemberConfig settings = settings();
            RaftMember started = startMember(settings);
            started.answerWith(this::handleRequest);
            started.reportCondition(this::fault, () -> warning.get());
            started.reportAuthentication(this::authenticates);
            member = started;
            for (String reason = startupWaitReason(started); !reason.isEmpty(); reason = startupWaitReason(started)) {
                if (stopped) {
                    throw new UnavailableException("the server is stopping");
                }
                IOException refused = founderRejection;
                if (refused != null) {
                    throw refused;
                }
                waitingFor = reason;
                LockSupport.parkNanos(POLL_NANOS);
            }
            if (shards != null) {
                shards.awaitAll(reason -> waitingFor = reason);
            }
            entered.complete(started);
        } catch (IOException | RuntimeException | Error e) {
            waitingFor = "this server cannot become a member of the cluster: " + e.getMessage();
            entered.completeExceptionally(e);
        }
    }

    private void checkAsFounder(int shard, BlockDb database) throws IOException {
        try {
            founderCheck.run(shard, database);
        } catch (IOException e) {
            founderRejection = e;
            throw e;
        }
    }

    /**
     * Returns what the starting member is waiting for, or an empty string once it may serve. It serves no client before
     * the majority's access policy is known.
     */
    private String startupWaitReason(RaftMember started) {
        String reason = started.waitingFor();
        return reason.isEmpty() && !updateMajorityPolicy(started.members())
                ? "waiting for a majority of the members to report their authentication settings"
                : reason;
    }

    /**
     * Recomputes the majority's access policy. Returns false, and keeps the previous policy, unless a majority of the
     * members has responded.
     */
    private synchronized boolean updateMajorityPolicy(List<MemberStatus> members) {
        AccessPolicy policy = AccessPolicy.ofMajority(members);
        vote = new Vote(members, policy == null || policy.equals(vote.policy()) ? vote.policy() : policy);
        return policy != null;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Each poll of the members creates a new list.
    public AccessPolicy majorityPolicy() {
        RaftMember replica = member;
        if (replica != null && entered.isDone() && replica.recentMembers() != vote.members()) {
            updateMajorityPolicy(replica.recentMembers());
        }
        return vote.policy();
    }

    /**
     * Returns whether the majority's policy requires authentication, or null while that policy is unknown. Every member
     * applies that policy, so all return the same result.
     */
    private @Nullable Boolean authenticates() {
        AccessPolicy majority = majorityPolicy();
        return majority.equals(AccessPolicy.NONE) ? null : majority.isOn(AuthSettings.ENABLED);
    }

    @Override
    public boolean isUpgraded(String otherNode) {
        RaftMember replica = member;
        return replica != null
                && replica.recentMembers().stream()
                        .anyMatch(each -> each.nodeId().equals(otherNode)
                                && !each.policy().isEmpty());
    }

    @Override
    public void announceStop() {
        stopAnnounced = true;
    }

    @Override
    public void reportWarning(Supplier<String> source) {
        warning = source;
    }

    /** Returns why the other members cannot rely on this server, or an empty string if they can. */
    private String fault() {
        if (stopAnnounced) {
            return "it is stopping. Start it again before you stop another member";
        }
        try {
            disk().check();
            return certificate == null ? "" : certificate.fault(clock.instant());
        } catch (IOException e) {
            return "its disk has no room for writes. Free some space (" + e.getMessage() + ")";
        }
    }

    /**
     * Builds the member's configuration, and retries while no peer's host name resolves. DNS records may appear after
     * this server starts.
     */
    private MemberConfig settings() throws IOException {
        for (; ; ) {
            try {
                return MemberSettings.of(config, options, certificate, this::checkAsFounder);
            } catch (UnavailableException e) {
                if (stopped) {
                    throw e;
                }
                waitingFor = String.valueOf(e.getMessage());
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }

    private RaftMember startMember(MemberConfig settings) throws IOException {
        try {
            return shards == null ? RaftMember.start(settings) : shards.start(settings);
        } catch (IOException e) {
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                if (cause instanceof BindException) {
                    throw new IOException("cannot listen on " + settings.host() + ":" + settings.raftPort()
                            + ", the Raft port: " + cause.getMessage());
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

    @Override
    public long generation() {
        RaftMember replica = member;
        return replica == null ? 0 : replica.generation();
    }

    @Override
    public long openings() {
        return entered.isDone() ? 1 : 0;
    }

    @Override
    public @Nullable NodeShards shards() {
        return shards;
    }

    @Override
    public @Nullable MemberCertificateLoader memberCertificate() {
        return certificate;
    }

    @Override
    public NodeStatus status() {
        NodeStatus status = super.status();
        if (!readOnlyReason.isEmpty() && status.healthy()) {
            return new NodeStatus(NodeStatus.State.READ_ONLY, readOnlyReason);
        }
        return shards != null && status.healthy() ? new NodeStatus(status.state(), shards.problem()) : status;
    }

    @Override
    public void checkRoom() throws IOException {
        if (!readOnlyReason.isEmpty()) {
            throw new ReadOnlyException(readOnlyReason, null);
        }
        super.checkRoom();
    }

    @Override
    public String unready() {
        try {
            RaftMember replica = member();
            return shards == null
                    ? replica.notReadyReason()
                    : shards.all().replicas().notReadyReason();
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }

    @Override
    public ClusterHealth clusterHealth(boolean fresh) {
        RaftMember replica = member;
        ShardedMember replicas = shards == null ? null : shards.running();
        if (replica == null || stopped) {
            return healthOutsideCluster();
        }
        List<MemberStatus> recent = replica.recentMembers();
        List<MemberStatus> members = (fresh && replicas == null) || recent.isEmpty() ? replica.members() : recent;
        if (members.size() == 1 && !replica.waitingFor().isEmpty()) {
            return healthOutsideCluster();
        }
        if (replicas != null) {
            return ClusterHealthBuilder.of(
                    members,
                    fresh ? replicas.topology() : replicas.lastTopology(),
                    replicas.count(),
                    config.get(ClusterSettings.REPLICATION_FACTOR));
        }
        return ClusterHealthBuilder.of(members);
    }

    /**
     * Returns the health to report while this server has no list of members: unavailable, with its own status as the
     * only problem.
     */
    private ClusterHealth healthOutsideCluster() {
        return new ClusterHealth(List.of(new ClusterHealth.Problem(0, nodeId(), status().cause())), false, 0);
    }

    @Override
    @Nullable
    RaftMember started() {
        return member;
    }

    @Override
    boolean isStopped() {
        return stopped;
    }

    @Override
    RaftMember member() throws UnavailableException {
        RaftMember replica = member;
        if (stopped) {
            throw new UnavailableException("the server is stopping");
        }
        if (replica == null || !entered.isDone() || entered.isCompletedExceptionally()) {
            throw new UnavailableException(waitingFor);
        }
        // A member can stop serving after its start, as when it is removed.
        String reason = replica.waitingFor();
        if (!reason.isEmpty()) {
            throw new UnavailableException(reason);
        }
        return replica;
    }

    @Override
    public void answerWith(Function<byte[], CompletableFuture<byte[]>> handler) {
        defaultHandler = handler;
    }

    @Override
    public void answerAbout(String topic, Function<byte[], CompletableFuture<byte[]>> handler) {
        topicHandlers.put(topic, handler);
    }

    private CompletableFuture<byte[]> handleRequest(byte[] request) {
        for (Map.Entry<String, Function<byte[], CompletableFuture<byte[]>>> topic : topicHandlers.entrySet()) {
            int length = Math.min(request.length, topic.getKey().length());
            if (new String(request, 0, length, StandardCharsets.US_ASCII).equals(topic.getKey())) {
                return topic.getValue().apply(request);
            }
        }
        return defaultHandler.apply(request);
    }

    /** An operation that changes the cluster's members or its leader. */
    private interface Change {
        void on(RaftMember member) throws IOException;
    }

    @Override
    public void addMember(String nodeId, String raftAddress) throws IOException {
        change("the members were not changed", replica -> replica.add(nodeId, raftAddress));
    }

    @Override
    public void removeMember(String nodeId) throws IOException {
        NodeShards all = shards;
        change(
                "the members were not changed",
                all == null
                        ? replica -> replica.remove(nodeId)
                        : replica -> all.all().replicas().remove(nodeId));
    }

    @Override
    public void transferLeadership(LeadershipTransfer.Request request, Consumer<LeadershipTransfer.Result> results)
            throws IOException {
        NodeShards all = shards;
        change(
                "the leadership transfer is not confirmed",
                all == null
                        ? replica -> replica.transferLeadership(request, results)
                        : replica -> all.all().replicas().transferLeadership(request, results));
    }

    private void change(String failure, Change change) throws IOException {
        RaftMember replica = member();
        try {
            change.on(replica);
        } catch (MemberRefusedException e) {
            throw new ChangeRefusedException(String.valueOf(e.getMessage()));
        } catch (NotServedException e) {
            throw new UnavailableException(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new UnavailableException(failure + ": " + e.getMessage());
        }
    }

    @Override
    public void close() throws IOException {
        stopped = true;
        boolean interrupted = false;
        while (startupThread.isAlive()) {
            try {
                startupThread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        RaftMember replica = member;
        if (replica != null && shards != null) {
            shards.close();
        } else if (replica != null) {
            replica.close();
        }
    }
}
