package io.blockdb.raft;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Engine;
import io.blockdb.db.Options;
import io.blockdb.db.signing.KeyFiles;
import io.blockdb.proof.Checkpoint;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.catchup.SnapshotInstaller;
import io.blockdb.raft.erasure.ErasureTracker;
import io.blockdb.raft.erasure.LogPurger;
import io.blockdb.raft.erasure.MemberErasure;
import io.blockdb.raft.group.LedgerStateMachine;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.MemberService.SubmitOutcome;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.raft.group.MemberThreads;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.raft.health.ClockSkewMonitor;
import io.blockdb.raft.health.DiskMonitor;
import io.blockdb.raft.health.FastFailover;
import io.blockdb.raft.health.FaultMonitor;
import io.blockdb.raft.health.PeerPressure;
import io.blockdb.raft.health.UnreachableFollowerLogger;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.log.ProposalHeader;
import io.blockdb.raft.membership.LifecycleRunner;
import io.blockdb.raft.membership.MemberState;
import io.blockdb.raft.membership.Membership;
import io.blockdb.raft.ratis.AwaitedCommits;
import io.blockdb.raft.reads.LinearizableReads;
import io.blockdb.raft.signing.DivergenceDetector;
import io.blockdb.raft.signing.MemberKeys;
import io.blockdb.raft.signing.QuorumSigner;
import io.blockdb.raft.upgrade.RulesVersionGate;
import io.blockdb.raft.writes.ProposalMerger;
import io.blockdb.raft.writes.Proposer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of a ledger in a cluster: a database whose writes are ordered by Raft and applied on every member. With
 * shards, a server has one instance for each shard that it holds ({@link ShardedMember}).
 *
 * <p>{@link #start} returns before the replica has a Raft group. {@link LifecycleRunner} then forms or joins one in the
 * background. Until the replica serves, {@link #database} throws, and {@link #waitingFor} returns the reason.
 *
 * <p>Besides the database's files, the data directory contains {@code raft/}, with the Raft log, this member's Raft
 * peer ID and its {@link AppliedPoint}.
 *
 * <p>Threading: thread-safe.
 */
public final class RaftMember implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

    private static final long MAINTENANCE_INTERVAL_MILLIS = 1_000;
    private static final long LIFECYCLE_PAUSE_MILLIS = 200;

    final DiskMonitor disk;
    final ProposalMerger merger;
    final PeerDirectory peerDirectory;
    final MemberChannels channels;
    final DivergenceDetector divergenceDetector;
    final MemberKeys keys;
    final FastFailover failover;
    final ClockSkewMonitor clocks;
    final JoiningReplica joining;
    final LifecycleRunner lifecycle;
    private final MemberConfig config;
    private final Options options;
    private final Path directory;
    private final RaftHost host;
    private final ReplicationGroup group;
    private final QuorumSigner signer;
    private final Membership membership;

    private final RulesVersionGate gate;
    private final Proposer proposer;
    private final LinearizableReads reads;
    private final AwaitedCommits awaitedCommits;
    private final SnapshotInstaller snapshotInstaller;
    private final FaultMonitor faultMonitor;
    private final UnreachableFollowerLogger unreachableFollowers = new UnreachableFollowerLogger();
    private final LogPurger logPurger;
    private final ErasureTracker erasureTracker;
    private final RequestForwarder forwarder;
    private final MemberRequestHandler requestHandler;
    private final MemberThreads threads;

    private volatile BlockDb database;
    private volatile @Nullable LedgerStateMachine stateMachine;

    /**
     * Opens the replica's database and wires its components together, without starting them.
     *
     * @param initializer prepares the ledger before this member forms a new cluster
     */
    RaftMember(RaftHost host, int shard, MemberConfig config, LedgerInitializer initializer) throws IOException {
        this.threads = new MemberThreads(host.threads);
        Executor workers = threads.workers;
        this.host = host;
        this.config = config;
        this.options = config.options().withNodeName(config.nodeId()).withCheckpointAtClose(false);
        this.directory = host.files.directoryOf(shard);
        this.group = new ReplicationGroup(shard);
        this.awaitedCommits = host.awaitedCommits(shard);
        this.channels = new MemberChannels(host.channels, shard);
        this.peerDirectory =
                new PeerDirectory(group, channels, workers, config.clock().own(), this::info, host::recordPeer);
        this.divergenceDetector = new DivergenceDetector(
                host, group, channels, peerDirectory, workers, this::engine, this::applied, this::halt);
        this.signer = new QuorumSigner(group, channels, peerDirectory, divergenceDetector);
        this.gate = new RulesVersionGate(
                group, awaitedCommits, peerDirectory, host.releases, host::clusterGate, this::openDatabase);
        this.keys = new MemberKeys(
                config.nodeId(),
                group,
                channels,
                peerDirectory,
                this::openDatabase,
                KeyFiles.in(config.directory(), options));
        this.merger = new ProposalMerger(
                (followers, proposal) -> awaitedCommits.whileProposing(followers, () -> submit(proposal)),
                threads::schedule,
                System::nanoTime);
        this.proposer = new Proposer(
                group, channels, merger, this::writeRefusal, gate, divergenceDetector, keys, threads, host.locks);
        this.reads =
                new LinearizableReads(group, channels, proposer, config.times().election());
        this.membership = new Membership(
                group,
                new MemberCalls(channels),
                peerDirectory,
                gate::admit,
                config,
                host::votesInCluster,
                proposer::proposeNothing,
                keys::retire);
        this.failover = new FastFailover(group, channels, workers);
        this.forwarder = new RequestForwarder(group, channels, peerDirectory);
        this.snapshotInstaller =
                new SnapshotInstaller(group, channels, workers, directory, this::engine, () -> stateMachine);
        this.disk = new DiskMonitor(
                config.nodeId() + " in " + GroupIds.name(shard),
                host.probe,
                config.times().election());
        this.faultMonitor = new FaultMonitor(
                host, config, group, channels, proposer, disk, snapshotInstaller, workers, this::engine, this::applied);
        this.clocks = new ClockSkewMonitor(host, group, peerDirectory, workers);
        this.logPurger = new LogPurger(host, group, proposer, () -> stateMachine, host.files.copiesOf(shard), workers);
        this.erasureTracker = new ErasureTracker(group, channels, workers, this::engine, () -> stateMachine, logPurger);
        this.requestHandler = new MemberRequestHandler(
                this, awaitedCommits, membership, divergenceDetector, keys, erasureTracker, logPurger);
        this.database = open();
        try {
            host.files.open(shard);
            this.joining = new JoiningReplica(this, initializer);
            this.lifecycle = new LifecycleRunner(host.files, joining, group, peerDirectory, host.settings.replicas());
        } catch (IOException | RuntimeException e) {
            BlockDb opened = database;
            try (opened) {
                throw e;
            }
        }
    }

    /** Prepares the ledgers of a new cluster. */
    @FunctionalInterface
    interface LedgerInitializer {
        /**
         * Prepares the ledgers on the founding server, just before it forms the cluster. {@code first} is its replica
         * of shard 0.
         */
        void initializeLedger(RaftMember first) throws IOException;

        /** Does this server's share of the preparation while another server is about to form the cluster. */
        default void assist() throws IOException {}
    }

    ServerServiceDefinition service() {
        return MemberService.define(requestHandler, threads.workers);
    }

    RaftHost host() {
        return host;
    }

    RulesVersionGate gate() {
        return gate;
    }

    Membership membership() {
        return membership;
    }

    Engine engine() {
        return database.engine();
    }

    /** Returns the last Raft entry that this replica has applied, or null before the first one. */
    @Nullable
    AppliedPoint applied() {
        LedgerStateMachine machine = stateMachine;
        return machine == null ? null : machine.applied();
    }

    /** Returns whether this member has a signing key that verifiers can trace back to an older key. */
    boolean canSign() {
        return keys.canSign();
    }

    /** Returns what an operator must do about this member's signing keys, or an empty string if nothing is needed. */
    String keyWarning() {
        return keys.warning();
    }

    /**
     * Returns whether this member is fit to be the leader: it accepts writes, its clock and disk are healthy, and it is
     * neither stalled nor fetching blocks.
     */
    boolean canLead() {
        LedgerStateMachine machine = stateMachine;
        return !proposer.refuses()
                && clocks.canLead()
                && faultMonitor.canLead()
                && (machine == null || !machine.awaitsBlocks());
    }

    ReplicationGroup group() {
        return group;
    }

    /** Returns the local database. Unlike {@link #database}, this also works before the member serves. */
    public BlockDb openDatabase() {
        return database;
    }

    /** Returns the status of this replica's background tasks for replication, excluding those of its database. */
    public List<DutyStatus> duties() {
        DutyStatus purging = logPurger.duty().status();
        return group.shard() == 0 ? List.of(purging, host.generations.duty.status()) : List.of(purging);
    }

    private BlockDb open() throws IOException {
        BlockDb opened = BlockDb.openMember(config.directory(), options, proposer);
        opened.engine().throttle().setPeers(new PeerPressure(group, channels, threads.workers)::highest);
        return host.breaks.watching(group.shard(), opened);
    }

    LedgerStateMachine newStateMachine() {
        LedgerStateMachine machine = new LedgerStateMachine(
                database.engine(),
                options.environment().clock(),
                directory,
                host.threads.decoders,
                new ApplyDispatcher(proposer, merger, reads, divergenceDetector, snapshotInstaller, faultMonitor),
                logPurger::applied,
                snapshotInstaller.isUnfinished());
        stateMachine = machine;
        reads.reached(-1);
        return machine;
    }

    /**
     * Starts a member of an unsharded cluster. Returns before the member has formed or joined the cluster.
     *
     * @throws IOException if the database cannot be opened, or the Raft port is in use
     */
    public static RaftMember start(MemberConfig config) throws IOException {
        RaftHost host = new RaftHost(config, ShardSettings.ONE_LEDGER);
        try {
            RaftMember member = host.add(0, new RaftMember(host, 0, config, RaftMember::createGenesis));
            host.settings.check(member.database.shard().layout());
            host.start(List.of());
            return member;
        } catch (IOException | RuntimeException e) {
            host.closeAfter(e);
            throw e;
        }
    }

    void begin() {
        threads.repeat(LIFECYCLE_PAUSE_MILLIS, lifecycle::round);
        threads.everyInWorker(MAINTENANCE_INTERVAL_MILLIS, this::tick);
        threads.everyInWorker(MAINTENANCE_INTERVAL_MILLIS, () -> clocks.tick(lifecycle.serves()));
        faultMonitor.watchDisk(threads, host.probe);
        threads.everyInWorker(MAINTENANCE_INTERVAL_MILLIS, this::maintainKeys);
        threads.everyInWorker(MAINTENANCE_INTERVAL_MILLIS, this::stepDownIfUnhealthy);
        threads.everyInWorker(MAINTENANCE_INTERVAL_MILLIS, forwarder::tick);
        threads.everyInWorker(MAINTENANCE_INTERVAL_MILLIS, gate::tick);
        threads.everyInWorker(MAINTENANCE_INTERVAL_MILLIS, () -> host.breaks.share(this));
        threads.everyInWorker(MAINTENANCE_INTERVAL_MILLIS, divergenceDetector::checkLeader);
        if (group.shard() == 0) {
            threads.everyInWorker(MAINTENANCE_INTERVAL_MILLIS, host.generations.duty::attempt);
        }
        threads.everyInWorker(MAINTENANCE_INTERVAL_MILLIS, () -> faultMonitor.repair(lifecycle.serves(), this::halt));
    }

    /** Writes the genesis block of an empty ledger, by briefly opening the directory as a standalone database. */
    private void createGenesis() throws IOException {
        if (database.engine().head() == null) {
            whileClosed(first -> BlockDb.open(config.directory(), options).close());
        }
    }

    /**
     * Closes the database, runs {@code work} with exclusive use of the data directory, and reopens the database.
     * Allowed only before this member has a Raft group.
     */
    void whileClosed(LedgerInitializer work) throws IOException {
        database.close();
        try {
            host.files.eraseId();
            work.initializeLedger(this);
        } finally {
            database = open();
        }
    }

    // ---- Once a second

    /** Runs the checks that are due once a second and do not block, such as expiring overdue proposals. */
    private void tick() {
        proposer.abandonOverdue();
        snapshotInstaller.tick();
        faultMonitor.check();
        if (lifecycle.serves()) {
            divergenceDetector.tick();
            reads.tick();
            unreachableFollowers.check(group.followers(), group::isLost);
            logPurger.tick();
        }
    }

    void maintainKeys() {
        if (lifecycle.serves() && config.clock().isSet()) {
            keys.tick();
        }
    }

    /**
     * Transfers leadership if this member is the leader but unfit for it. A leader with a full or slow disk would delay
     * the writes of all members.
     */
    private void stepDownIfUnhealthy() {
        if (group.isElected() && !canLead()) {
            membership.giveUpLead(disk.hangs());
        }
    }

    /** Stops serving and voting until the process ends. The files on disk are kept. */
    void halt(IOException reason) {
        lifecycle.stop(String.valueOf(reason.getMessage()));
        faultMonitor.fail(reason);
        try {
            group.halt();
        } catch (IOException e) {
            LOG.warn("this member does not leave its group: {}", e.toString());
        }
    }

    /**
     * Appends a proposal to the Raft log on the leader. Rejects it if the disk hangs or is nearly full, or if this
     * member is paused.
     */
    SubmitOutcome submit(byte[] proposal) {
        // A paused leader still accepts empty proposals, so that a quorum can confirm its leadership.
        boolean paused = !host.generations.pauseReason().isEmpty()
                || !config.clock().refusal().isEmpty();
        if (disk.hangs() || (paused && ProposalHeader.hasBatches(proposal))) {
            return SubmitOutcome.NOT_APPENDED;
        }
        if (disk.hasRoom()) {
            return group.submit(proposal);
        }
        // A former leader reports NOT_APPENDED, so that the write is retried at its successor.
        return group.isElected() ? SubmitOutcome.DISK_FULL : SubmitOutcome.NOT_APPENDED;
    }

    /** Returns why this member temporarily rejects writes, or an empty string if it accepts them. */
    public String writeRefusal() {
        Throwable delay = delay();
        return delay == null ? config.clock().refusal() : String.valueOf(delay.getMessage());
    }

    /**
     * Sets the suppliers of the application's fault and warning texts, which other members see in this server's
     * {@code MemberCondition}. Each supplies an empty string while all is well.
     */
    public void reportCondition(Supplier<String> fault, Supplier<String> warning) {
        host.reportCondition(fault, warning);
    }

    /**
     * Sets the supplier that reports whether all members authenticate their clients. It supplies null while that is
     * unknown.
     */
    public void reportAuthentication(Supplier<@Nullable Boolean> isOn) {
        host.breaks.authenticates = isOn;
    }

    /**
     * Sends an application-level request to another member, where the handler set by {@link #answerWith} processes it.
     * The future fails if there is no such member, or no response arrives.
     */
    public CompletableFuture<byte[]> ask(String nodeId, byte[] request) {
        return forwarder.forward(nodeId, request);
    }

    /**
     * Sets the handler for the application-level requests that other members send with {@link #ask}. The handler must
     * not block.
     */
    public void answerWith(Function<byte[], CompletableFuture<byte[]>> handler) {
        requestHandler.answerWith(handler);
    }

    /** Returns the status that this member reports to its peers. */
    MemberInfo info() {
        return requestHandler.info();
    }

    // ---- API for the server and for embedding applications

    /**
     * Returns this member's database. Reads see what this member has applied, and writes are replicated to the whole
     * cluster.
     *
     * @throws IllegalStateException if this member does not serve now; {@link #waitingFor} gives the reason
     */
    public BlockDb database() {
        String reason = waitingFor();
        if (!reason.isEmpty()) {
            throw new IllegalStateException("this server does not serve now: " + reason);
        }
        return database;
    }

    public MemberState state() {
        return lifecycle.state();
    }

    /** Returns what this member is waiting for before it can serve, or an empty string if it serves. */
    public String waitingFor() {
        String reason = host.generations.pauseReason();
        MemberState state = lifecycle.state();
        if (reason.isEmpty() && !(state instanceof MemberState.Serving)) {
            reason = state.waitingFor() + peerDirectory.refusals();
        } else if (reason.isEmpty()) {
            reason = config.clock().isSet()
                    ? divergenceDetector.pauseReason()
                    : config.clock().refusal();
        }
        return host.forks.explain(reason);
    }

    /**
     * Returns why this member does not serve, cannot apply writes or is not up to date, or an empty string if it is
     * healthy.
     */
    public String problem() {
        Throwable cause = failure() != null ? failure() : delay();
        if (cause != null) {
            return host.forks.explain(String.valueOf(cause.getMessage()));
        }
        String reason = waitingFor();
        reason = reason.isEmpty() ? writeRefusal() : reason;
        reason = reason.isEmpty() ? peerDirectory.cutOffReason() : reason;
        reason = reason.isEmpty() && !group.listsSelf() ? state().waitingFor() : reason;
        return reason.isEmpty() ? faultMonitor.lag() : reason;
    }

    /**
     * Returns why this member is not ready, or an empty string if a rolling restart may stop the next member. The
     * reason is any {@link #problem}, or that another member has yet to sign this member's new signing key.
     */
    public String notReadyReason() {
        String problem = problem();
        return problem.isEmpty() && !keys.isSettled() ? "waiting for another member to introduce its key" : problem;
    }

    /** Returns how many times the stall watchdog has reopened the connections to the other members. */
    public long reconnects() {
        return faultMonitor.reconnects();
    }

    /** Returns how many times the stall watchdog has restarted Raft for this replica. */
    public long restarts() {
        return faultMonitor.restarts();
    }

    /**
     * Returns the fatal error that took this member out of its Raft group until the process is restarted, or null if
     * there is none.
     */
    public @Nullable Throwable failure() {
        return faultMonitor.failure();
    }

    /**
     * Returns the temporary error, such as a full disk, that keeps this member from applying writes, or null if there
     * is none. The member keeps retrying.
     */
    public @Nullable Throwable delay() {
        return faultMonitor.delay();
    }

    /**
     * Returns a warning that names the members whose clocks differ too much from this member's, or an empty string if
     * there are none.
     */
    public String clockWarning() {
        return clocks.warning();
    }

    /**
     * Returns a checkpoint signed by a majority of the members, which covers what this member has applied. To cover all
     * previously acknowledged writes, wait for {@link #awaitCurrent} first.
     *
     * @throws io.blockdb.db.CannotSignException if a majority cannot sign
     */
    public Checkpoint cosignedCheckpoint() throws IOException {
        return cosignedCheckpoint(engine().publishedBlocks(), QuorumSigner.ALL);
    }

    /**
     * Returns a cosigned checkpoint that covers at least {@code blocks} blocks, which this member must already have.
     * The checkpoint has at least the signatures of a majority, and {@code signatures} of them if that many members can
     * sign.
     */
    public Checkpoint cosignedCheckpoint(long blocks, int signatures) throws IOException {
        return signer.covering(database(), blocks, signatures);
    }

    /** Adds the signatures of at least a majority of the members to a checkpoint that this member has signed. */
    public Checkpoint cosigned(Checkpoint own) throws IOException {
        return signer.collectAll(own);
    }

    /**
     * Returns a read barrier for linearizable reads: the future completes once this member has applied everything that
     * was committed before the call.
     */
    public CompletableFuture<Void> awaitCurrent() {
        return reads.awaitCurrent();
    }

    /**
     * Returns the milliseconds since this member was last known to have applied every committed entry, or
     * {@link Long#MAX_VALUE} if it never was.
     */
    public long lagMillis() {
        return reads.lagMillis();
    }

    /** Returns whether this member is the leader and is ready to accept proposals. */
    public boolean isLeader() {
        return group.leads();
    }

    /**
     * Returns the cluster's generation, which increases each time that a recovery forms a new cluster from the ledger,
     * or 0 until this server belongs to a cluster.
     */
    public long generation() {
        return host.generations.generation();
    }

    /** Returns the leader's node ID, or an empty string if no leader is known. */
    public String leaderId() {
        return group.leaderId();
    }

    /**
     * Queries all members and returns their status, with this member first. Needs no quorum, and takes at most about a
     * second. A member that does not respond is listed with its last known status.
     */
    public List<MemberStatus> members() {
        return peerDirectory.members();
    }

    /**
     * Returns the cached result of the last {@link #members} call without blocking. It is normally a few seconds old.
     */
    public List<MemberStatus> recentMembers() {
        return peerDirectory.newest();
    }

    /**
     * Waits until all reachable members have overwritten an erased value and purged it from their Raft logs, or until
     * the timeout expires. Returns each member's progress.
     *
     * @param erasure the result of {@link BlockDb#erase} on this member
     */
    public List<MemberErasure> awaitErased(Commit erasure, Duration timeout) {
        return erasureTracker.await(erasure.sequence() + erasure.entries() - 1, timeout.toMillis());
    }

    /**
     * Adds a running server to the cluster, and returns when the change is committed. Adding an existing member under
     * the same address succeeds without effect.
     *
     * @throws MemberRefusedException if the server cannot be added; the message gives the reason
     */
    public void add(String nodeId, String raftAddress) throws IOException {
        membership.add(nodeId, raftAddress);
    }

    /**
     * Removes a member, and returns when the change is committed. If that member is the leader, it first transfers
     * leadership.
     *
     * @throws MemberRefusedException if the member cannot be removed; the message gives the reason
     */
    public void remove(String nodeId) throws IOException {
        membership.remove(nodeId);
    }

    /** Transfers the leadership of an unsharded cluster at an operator's request; see {@link LeadershipTransfer}. */
    public void transferLeadership(LeadershipTransfer.Request request, Consumer<LeadershipTransfer.Result> results)
            throws IOException {
        new LeadershipTransfer(host, request, () -> List.of(LeadershipTransfer.Group.of(this))).run(results);
    }

    /**
     * Transfers leadership if this member is the leader, stops Raft, and closes the database. The member stays in the
     * cluster's configuration.
     */
    @Override
    public void close() throws IOException {
        host.close();
    }

    void stopServing() {
        lifecycle.stop("this server is stopping");
        try {
            membership.transferLeadership(true);
        } catch (IOException e) {
            LOG.info("leadership transfer failed; the other members will elect a leader after this one stops");
            LOG.debug("handing over failed", e);
        }
        proposer.close();
    }

    void stopThreads() {
        logPurger.duty().cancel();
        threads.stop();
        channels.closeStreams();
        threads.awaitWorkers();
    }
}
