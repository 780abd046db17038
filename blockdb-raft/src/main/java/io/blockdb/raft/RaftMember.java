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
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a cluster: a database whose writes are ordered by Raft and applied on every member. With shards, a server
 * has one for each shard that it holds ({@link ShardedMember}).
 *
 * <p>{@link #start} returns at once. The node then finds its way into a group ({@link LifecycleRunner}); until it is
 * in, {@link #database} throws and {@link #waitingFor} says why.
 *
 * <p>Files: the database's, and {@code raft/} beside them with the Raft log, this member's id and {@link AppliedPoint}.
 *
 * <p>Threading: any thread.
 */
public final class RaftMember implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

    private static final long UPKEEP_MILLIS = 1_000;
    private static final long ROUND_MILLIS = 200;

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
    private final LogPurger purge;
    private final ErasureTracker erasureTracker;
    private final RequestForwarder forwarder;
    private final MemberRequestHandler answers;
    private final MemberThreads threads;

    private volatile BlockDb database;
    private volatile @Nullable LedgerStateMachine stateMachine;

    /** @param initializer prepares the ledger before this member forms a new cluster */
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
        this.purge = new LogPurger(host, group, proposer, () -> stateMachine, host.files.copiesOf(shard), workers);
        this.erasureTracker = new ErasureTracker(group, channels, workers, this::engine, () -> stateMachine, purge);
        this.answers = new MemberRequestHandler(
                this, awaitedCommits, membership, divergenceDetector, keys, erasureTracker, purge);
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
        /** This server forms the cluster next. */
        void initializeLedger(RaftMember first) throws IOException;

        /** Another server is about to form it. */
        default void assist() throws IOException {}
    }

    ServerServiceDefinition service() {
        return MemberService.define(answers, threads.workers);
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

    /** How far this member has applied the log; null before the first entry. */
    @Nullable
    AppliedPoint applied() {
        LedgerStateMachine machine = stateMachine;
        return machine == null ? null : machine.applied();
    }

    /** Whether this member has a key that verifiers can follow. */
    boolean canSign() {
        return keys.canSign();
    }

    /** As {@link MemberKeys#warning}. */
    String keyWarning() {
        return keys.warning();
    }

    /** Whether this member would keep the lead if it got it. */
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

    /** The database, also before this member serves. */
    public BlockDb openDatabase() {
        return database;
    }

    /** How the duties of this replica are doing, besides those of its database. */
    public List<DutyStatus> duties() {
        DutyStatus purging = purge.duty().status();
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
                purge::applied,
                snapshotInstaller.isUnfinished());
        stateMachine = machine;
        reads.reached(-1);
        return machine;
    }

    /**
     * Starts a member, and returns before it belongs to a cluster.
     *
     * @throws IOException if the database cannot be opened, or the port is taken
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
        threads.repeat(ROUND_MILLIS, lifecycle::round);
        threads.everyInWorker(UPKEEP_MILLIS, this::tick);
        threads.everyInWorker(UPKEEP_MILLIS, () -> clocks.tick(lifecycle.serves()));
        faultMonitor.watchDisk(threads, host.probe);
        threads.everyInWorker(UPKEEP_MILLIS, this::maintainKeys);
        threads.everyInWorker(UPKEEP_MILLIS, this::stepDownIfUnhealthy);
        threads.everyInWorker(UPKEEP_MILLIS, forwarder::tick);
        threads.everyInWorker(UPKEEP_MILLIS, gate::tick);
        threads.everyInWorker(UPKEEP_MILLIS, () -> host.breaks.share(this));
        threads.everyInWorker(UPKEEP_MILLIS, divergenceDetector::checkLeader);
        if (group.shard() == 0) {
            threads.everyInWorker(UPKEEP_MILLIS, host.generations.duty::attempt);
        }
        threads.everyInWorker(UPKEEP_MILLIS, () -> faultMonitor.repair(lifecycle.serves(), this::halt));
    }

    /** Founds the ledger of a new cluster as that of a single server. */
    private void createGenesis() throws IOException {
        if (database.engine().head() == null) {
            whileClosed(first -> BlockDb.open(config.directory(), options).close());
        }
    }

    /** Closes the database while something else writes to its directory. Only before this member has a group. */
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

    /** The part that never waits. */
    private void tick() {
        proposer.abandonOverdue();
        snapshotInstaller.tick();
        faultMonitor.check();
        if (lifecycle.serves()) {
            divergenceDetector.tick();
            reads.tick();
            unreachableFollowers.check(group.followers(), group::isLost);
            purge.tick();
        }
    }

    void maintainKeys() {
        if (lifecycle.serves() && config.clock().isSet()) {
            keys.tick();
        }
    }

    /** A leader with a full or slow disk would hold up the writes of all members. */
    private void stepDownIfUnhealthy() {
        if (group.isElected() && !canLead()) {
            membership.giveUpLead(disk.hangs());
        }
    }

    /** Stops serving and voting until the process ends, and keeps what is on disk. */
    void halt(IOException reason) {
        lifecycle.stop(String.valueOf(reason.getMessage()));
        faultMonitor.fail(reason);
        try {
            group.halt();
        } catch (IOException e) {
            LOG.warn("this member does not leave its group: {}", e.toString());
        }
    }

    /** Proposes, because this member leads. */
    SubmitOutcome submit(byte[] proposal) {
        // A member that pauses takes empty proposals, so that a majority can still confirm it.
        boolean pauses = !host.generations.pauseReason().isEmpty()
                || !config.clock().refusal().isEmpty();
        if (disk.hangs() || (pauses && ProposalHeader.hasBatches(proposal))) {
            return SubmitOutcome.NOT_APPENDED;
        }
        if (disk.hasRoom()) {
            return group.submit(proposal);
        }
        // After a handover, the next leader can take the write.
        return group.isElected() ? SubmitOutcome.DISK_FULL : SubmitOutcome.NOT_APPENDED;
    }

    /** Why this member takes no writes for the time being; empty if it does. */
    public String writeRefusal() {
        Throwable delay = delay();
        return delay == null ? config.clock().refusal() : String.valueOf(delay.getMessage());
    }

    /**
     * Sets what adds the two parts of this server's {@code MemberCondition}. Each gives an empty text while all is
     * well.
     */
    public void reportCondition(Supplier<String> fault, Supplier<String> warning) {
        host.reportCondition(fault, warning);
    }

    /** Sets what tells whether all members authenticate their clients. It gives null while that is not known. */
    public void reportAuthentication(Supplier<@Nullable Boolean> isOn) {
        host.breaks.authenticates = isOn;
    }

    /**
     * Asks the program that runs another member, which answers with what it gave to {@link #answerWith}. The future
     * fails if there is no such member, or no answer.
     */
    public CompletableFuture<byte[]> ask(String nodeId, byte[] question) {
        return forwarder.forward(nodeId, question);
    }

    /** Sets what answers the questions of other members. It must not block. */
    public void answerWith(Function<byte[], CompletableFuture<byte[]>> handler) {
        answers.answerWith(handler);
    }

    /** What this member says of itself. */
    MemberInfo info() {
        return answers.info();
    }

    // ---- What the server and programs use

    /**
     * The database of this member. Reads answer from what this member has applied; writes go to the whole cluster.
     *
     * @throws IllegalStateException if this member does not belong to a cluster yet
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

    /** What this member waits for before it serves; empty once it does. */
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

    /** Why this member does not serve, cannot apply writes or is not up to date; empty if it is well. */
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
     * As {@link #problem}, or why this member still needs the others for something else. Empty if the next one may
     * stop.
     */
    public String notReadyReason() {
        String problem = problem();
        return problem.isEmpty() && !keys.isSettled() ? "waiting for another member to introduce its key" : problem;
    }

    /** How often the watchdog has opened new connections. */
    public long reconnects() {
        return faultMonitor.reconnects();
    }

    /** How often the watchdog has restarted this member's part of the group. */
    public long restarts() {
        return faultMonitor.restarts();
    }

    /** Why this member has left its group until it is restarted, or null. */
    public @Nullable Throwable failure() {
        return faultMonitor.failure();
    }

    /** Why this member cannot apply writes now, although it keeps trying; null if it can. */
    public @Nullable Throwable delay() {
        return faultMonitor.delay();
    }

    /** Which members' clocks differ too much from this member's; empty if none do. */
    public String clockWarning() {
        return clocks.warning();
    }

    /**
     * A checkpoint with the signatures of a majority of the members. It covers what this member has applied: wait for
     * {@link #awaitCurrent} first to have it cover all writes that were completed before.
     *
     * @throws io.blockdb.db.CannotSignException if a majority cannot sign
     */
    public Checkpoint cosignedCheckpoint() throws IOException {
        return cosignedCheckpoint(engine().publishedBlocks(), QuorumSigner.ALL);
    }

    /**
     * A checkpoint of at least some blocks, which this member has. It has that many signatures, or those of a majority.
     */
    public Checkpoint cosignedCheckpoint(long blocks, int signatures) throws IOException {
        return signer.covering(database(), blocks, signatures);
    }

    /** As {@link #cosignedCheckpoint()}, for a checkpoint that this member has signed. */
    public Checkpoint cosigned(Checkpoint own) throws IOException {
        return signer.collectAll(own);
    }

    /** Completes once this member has applied everything that was committed anywhere before the call. */
    public CompletableFuture<Void> awaitCurrent() {
        return reads.awaitCurrent();
    }

    /**
     * How long ago this member last had applied everything that was committed; {@link Long#MAX_VALUE} if it never had.
     */
    public long lagMillis() {
        return reads.lagMillis();
    }

    /** Whether this member leads the cluster and takes proposals. */
    public boolean isLeader() {
        return group.leads();
    }

    /** The generation of the cluster; 0 until this server belongs to one. */
    public long generation() {
        return host.generations.generation();
    }

    /** Name of the leader, or an empty text if this member knows none. */
    public String leaderId() {
        return group.leaderId();
    }

    /**
     * All members, this one first. Works without a majority, and takes at most about a second: a member that does not
     * answer is listed with what is known of it.
     */
    public List<MemberStatus> members() {
        return peerDirectory.members();
    }

    /** As {@link #members}, at once and a few seconds old. */
    public List<MemberStatus> recentMembers() {
        return peerDirectory.newest();
    }

    /**
     * Waits until all members that answer have overwritten an erased value and deleted it from their Raft logs, or
     * until the time is over. Returns how far each member is.
     *
     * @param erasure the result of {@link BlockDb#erase} on this member
     */
    public List<MemberErasure> awaitErased(Commit erasure, Duration patience) {
        return erasureTracker.await(erasure.sequence() + erasure.entries() - 1, patience.toMillis());
    }

    /**
     * Adds a running server to the cluster, and returns when the change is committed. Adding a member again under the
     * same address succeeds.
     *
     * @throws MemberRefusedException if the server cannot be added, and why
     */
    public void add(String nodeId, String raftAddress) throws IOException {
        membership.add(nodeId, raftAddress);
    }

    /**
     * Removes a member, and returns when the change is committed. If it leads, it hands over first.
     *
     * @throws MemberRefusedException if the member cannot be removed, and why
     */
    public void remove(String nodeId) throws IOException {
        membership.remove(nodeId);
    }

    /** Hands over the lead if this member has it, leaves the cluster running, and closes the database. */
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
        purge.duty().cancel();
        threads.stop();
        channels.closeStreams();
        threads.awaitWorkers();
    }
}
