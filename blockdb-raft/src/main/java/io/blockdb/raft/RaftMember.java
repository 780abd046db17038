package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.Applied;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Engine;
import io.blockdb.db.Options;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.raft.MemberService.BlockSink;
import io.blockdb.raft.MemberService.Submitted;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a cluster: a database whose writes are ordered by Raft and applied on every member. With shards, a
 * server has one for each shard that it holds ({@link Replicas}).
 *
 * <p>{@link #start} returns at once. The node then finds its way into a group ({@link Formation}); until it is in, {@link #database}
 * throws and {@link #waitingFor} says why.
 *
 * <p>Files: the database's, and {@code raft/} beside them with the Raft log, this member's id and {@link AppliedPoint}.
 *
 * <p>Threading: any thread.
 */
public final class RaftMember implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

    private static final long COSIGN_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long COSIGN_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long UPKEEP_MILLIS = 1_000;

    /** Longer than a question may wait for locks and for a commit. */
    private static final long QUESTION_MILLIS = 30_000;

    private final MemberConfig config;
    private final Options options;
    private final Path directory;
    private final RaftHost host;
    private final Group group;
    private final Succession succession;
    private final Channels channels;
    private final Proposer proposer;
    private final CurrentReads reads;
    private final CommitPushRpc.Demand demand;
    private final Membership membership;
    private final Agreement agreement;
    private final MemberKeys keys;
    private final Entrance entrance;
    private final Delay delay;
    private final ClockWatch clocks;
    private final Absences absences = new Absences();
    private final LogPurge purge;
    private final Erasures erasures;
    private final MemberThreads threads = new MemberThreads();

    private volatile BlockDb database;
    private volatile @Nullable LedgerStateMachine stateMachine;
    private volatile @Nullable Throwable failure;

    private volatile Function<byte[], CompletableFuture<byte[]>> answers =
            question -> CompletableFuture.failedFuture(new IOException("this member answers no questions"));
    private final AtomicBoolean preparing = new AtomicBoolean();

    /** @param founder prepares the ledger before this member forms a new cluster */
    RaftMember(RaftHost host, int shard, MemberConfig config, Founder founder) throws IOException {
        this.host = host;
        this.group = new Group(shard);
        this.demand = host.demands.of(shard);
        this.config = config;
        this.options = config.options().withNodeName(config.nodeId()).withCheckpointAtClose(false);
        this.channels = new Channels(host.channels, shard);
        this.agreement = new Agreement(
                group, channels, threads.workers, () -> openDatabase().engine(), this::outvoted);
        this.keys = new MemberKeys(group, channels, this::openDatabase);
        this.proposer = new Proposer(group, channels, config.raftAddress(), this::submit, agreement, threads.workers);
        this.reads = new CurrentReads(group, channels, proposer, config.times().election());
        this.membership = new Membership(
                group, channels, threads.workers, options.environment().clock(), this::info, proposer::proposeNothing);
        this.database = open();
        this.directory = host.directoryOf(shard);
        Files.createDirectories(directory);

        this.delay = new Delay(
                config.nodeId(),
                group,
                proposer,
                () -> options.environment().fileSystem().usableSpace(config.directory()));
        this.clocks = new ClockWatch(
                config.nodeId(), config.times().maxClockSkew().toMillis(), group, membership, threads.workers);
        this.purge = new LogPurge(group, proposer, () -> stateMachine, threads.workers);
        this.erasures = new Erasures(
                group, channels, threads.workers, () -> openDatabase().engine(), () -> stateMachine, purge);
        this.entrance = new Entrance(
                config,
                host,
                shard,
                group,
                channels,
                membership,
                reads,
                threads.workers,
                this::openDatabase,
                () -> founder.found(this));
        this.succession = new Succession(group, channels, threads.workers);
    }

    /** Prepares the ledgers of a new cluster. */
    @FunctionalInterface
    interface Founder {
        void found(RaftMember first) throws IOException;
    }

    ServerServiceDefinition service() {
        return MemberService.define(new Service(), threads.workers);
    }

    void callBroke() {
        succession.callBroke();
    }

    Entrance entrance() {
        return entrance;
    }

    /** Whether this member has a key that verifiers can follow. */
    boolean canSign() {
        return keys.isDone();
    }

    /** Whether this member would keep the lead if it got it. */
    boolean canLead() {
        return !proposer.refuses() && !clocks.isWrong();
    }

    Group group() {
        return group;
    }

    /** The database, also before this member serves. */
    public BlockDb openDatabase() {
        return database;
    }

    private BlockDb open() throws IOException {
        return BlockDb.openMember(config.directory(), options, proposer);
    }

    LedgerStateMachine newStateMachine() {
        LedgerStateMachine machine = new LedgerStateMachine(
                database.engine(), options.environment().clock(), directory, threads.decoders, new Applying());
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
            RaftMember member = host.add(0, new RaftMember(host, 0, config, RaftMember::found));
            host.settings.check(member.database.shard().layout());
            host.start(List.of());
            return member;
        } catch (IOException | RuntimeException e) {
            host.closeAfter(e);
            throw e;
        }
    }

    void begin() {
        threads.workers.execute(entrance::run);
        Future<?> unused =
                threads.timer.scheduleWithFixedDelay(this::upkeep, UPKEEP_MILLIS, UPKEEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Founds the ledger of a new cluster as that of a single server. */
    private void found() throws IOException {
        if (database.engine().head() == null) {
            whileClosed(first -> BlockDb.open(config.directory(), options).close());
        }
    }

    /** Closes the database while something else writes to its directory. Only before this member has a group. */
    void whileClosed(Founder work) throws IOException {
        database.close();
        try {
            work.found(this);
        } finally {
            database = open();
        }
    }

    // ---- What Ratis reports

    private final class Applying implements LedgerStateMachine.Listener {
        @Override
        public void applied(ProposalHead proposal, @Nullable Applied applied) {
            delay.end();
            proposer.applied(proposal, applied);
        }

        @Override
        public void reached(long term, long index) {
            proposer.reached(term);
            reads.reached(index);
        }

        @Override
        public void skipped() {
            proposer.giveUp();
        }

        @Override
        public void differs(long blocks) {
            agreement.compare(blocks);
        }

        @Override
        public boolean delayed(IOException cause) {
            return delay.begin(cause);
        }

        @Override
        public void failed(Throwable cause) {
            failure = cause;
            proposer.obstructed(cause);
        }

        @Override
        public AppliedPoint catchUp(String leaderAddress) throws IOException {
            LedgerStateMachine machine = stateMachine;
            RaftGroupId id = group.id();
            if (machine == null || id == null) {
                throw new IOException("this member belongs to no group");
            }
            AppliedPoint point =
                    CatchUp.fetch(channels, leaderAddress, entrance.others(), database.engine(), machine::append);
            point.write(directory, id);
            skipped();
            return point;
        }
    }

    /** Once a second: gives up writes that were never answered, and lets Ratis delete old entries. */
    private void upkeep() {
        try {
            proposer.giveUpLate();
            entrance.upkeep();
            boolean ready = entrance.isReady();
            if (!delay.upkeep() && ready && failure == null) {
                noticeStop();
            }
            if (ready) {
                clocks.upkeep();
                reads.upkeep();
                absences.look(group.followers(), group::isLost);
            }
            if (ready && preparing.compareAndSet(false, true)) {
                threads.workers.execute(() -> {
                    try {
                        keys.prepare();
                    } finally {
                        preparing.set(false);
                    }
                });
            }
            if (ready) {
                purge.upkeep();
            }
        } catch (RuntimeException e) {
            LOG.warn("upkeep of the member failed", e);
        }
    }

    /** Ratis can end this member's part in the group by itself. */
    private void noticeStop() {
        RaftServer.Division division = group.division();
        if (division != null && !division.getInfo().isAlive()) {
            Throwable cause = new IOException("Raft has stopped on this member; the messages before this one say why");
            LOG.error("{} has left its group: {}", config.nodeId(), cause.getMessage());
            failure = cause;
            proposer.obstructed(cause);
        }
    }

    /** A majority has another block: stops serving, and keeps what is on disk. */
    private void outvoted(DivergedHistoryException difference) {
        LOG.error("{}", difference.getMessage());
        failure = difference;
        entrance.stop(String.valueOf(difference.getMessage()));
        proposer.obstructed(difference);
        try {
            group.suspend();
        } catch (IOException e) {
            LOG.warn("this member does not leave its group: {}", e.toString());
        }
    }

    /** Proposes, because this member leads. */
    private Submitted submit(byte[] proposal) {
        LedgerStateMachine machine = stateMachine;
        if (clocks.isWrong()) {
            return Submitted.NOT_APPENDED;
        }
        return machine == null || machine.hasRoom() ? group.submit(proposal) : Submitted.DISK_FULL;
    }

    /**
     * Asks the program that runs another member, which answers with what it gave to {@link #answerWith}. The future fails if there is
     * no such member, or no answer.
     */
    public CompletableFuture<byte[]> ask(String nodeId, byte[] question) {
        for (RaftPeer peer : group.peers()) {
            if (Group.nodeId(peer.getId()).equals(nodeId)) {
                return MemberService.ask(channels.to(peer.getAddress()), question, QUESTION_MILLIS);
            }
        }
        return CompletableFuture.failedFuture(new IOException("the cluster has no member '" + nodeId + "'"));
    }

    /** Sets what answers the questions of other members. It must not block. */
    public void answerWith(Function<byte[], CompletableFuture<byte[]>> handler) {
        answers = handler;
    }

    // ---- What other members ask

    private final class Service implements MemberService.Handler {
        @Override
        public MemberInfo info() throws IOException {
            return RaftMember.this.info();
        }

        @Override
        public Submitted propose(byte[] proposal) {
            demand.note();
            return submit(proposal);
        }

        @Override
        public LogState logState() {
            demand.note();
            return LogState.of(group.division());
        }

        @Override
        public void change(MembershipChange change) throws IOException {
            membership.change(change);
        }

        @Override
        public void invite(String raftAddress) {
            entrance.invite(raftAddress);
        }

        @Override
        public void dismiss() throws IOException {
            entrance.leave();
        }

        @Override
        public Agreement.State state(long blocks) throws IOException {
            return agreement.at(blocks);
        }

        @Override
        public void compare(long blocks) {
            agreement.compare(blocks);
        }

        @Override
        public byte[] checkpoint(long height) throws IOException {
            Checkpoint signed = database().checkpoint();
            if (signed.treeSize() <= height) {
                throw new IOException("this member does not have block " + height + " yet");
            }
            return signed.note().getBytes(UTF_8);
        }

        @Override
        public byte[] cosign(byte[] note) throws IOException {
            Checkpoint signed;
            try {
                signed = Checkpoint.parse(note);
            } catch (MalformedException e) {
                throw new IOException("this is no checkpoint: " + e.getMessage(), e);
            }
            return database().cosign(awaitBlocks(signed)).note().getBytes(UTF_8);
        }

        @Override
        public byte[] erased(byte[] erasure) throws IOException {
            return erasures.answer(erasure);
        }

        @Override
        public CompletableFuture<byte[]> question(byte[] question) {
            return answers.apply(question);
        }

        /** Waits until this member has the blocks that another one has signed. */
        private Checkpoint awaitBlocks(Checkpoint signed) {
            long begin = System.nanoTime();
            while (CatchUp.blocks(database.engine()) < signed.treeSize()
                    && System.nanoTime() - begin < COSIGN_WAIT_NANOS) {
                LockSupport.parkNanos(COSIGN_STEP_NANOS);
            }
            return signed;
        }

        @Override
        public void sendBlocks(long fromHeight, BlockSink sink) throws IOException {
            LedgerStateMachine machine = stateMachine;
            AppliedPoint point = machine == null ? null : machine.applied();
            Engine engine = database.engine();
            CatchUp.send(
                    engine, fromHeight, point == null ? new AppliedPoint(0, -1, CatchUp.blocks(engine)) : point, sink);
        }
    }

    private MemberInfo info() {
        return MemberInfo.of(config, group, database.engine(), purge);
    }

    // ---- What the server and programs use

    /**
     * The database of this member. Reads answer from what this member has applied; writes go to the whole cluster.
     *
     * @throws IllegalStateException if this member does not belong to a cluster yet
     */
    public BlockDb database() {
        if (!entrance.isReady()) {
            throw new IllegalStateException("this server does not serve now: " + entrance.waitingFor());
        }
        return database;
    }

    /** What this member waits for before it serves; empty once it does. */
    public String waitingFor() {
        return entrance.waitingFor();
    }

    /** Why this member has left its group until it is restarted, or null. */
    public @Nullable Throwable failure() {
        return failure;
    }

    /** Why this member cannot apply writes now, although it keeps trying; null if it can. */
    public @Nullable Throwable delay() {
        return delay.cause();
    }

    /** Which members' clocks differ too much from this member's; empty if none do. */
    public String clockWarning() {
        return clocks.warning();
    }

    /**
     * A checkpoint with the signatures of a majority of the members. It covers what this member has applied: wait for {@link
     * #awaitCurrent} first to have it cover all writes that were completed before.
     *
     * @throws io.blockdb.db.CannotSignException if a majority cannot sign
     */
    public Checkpoint cosignedCheckpoint() throws IOException {
        return new Cosigning(group, channels, threads.workers).checkpoint(database());
    }

    /** Completes once this member has applied everything that was committed anywhere before the call. */
    public CompletableFuture<Void> awaitCurrent() {
        return reads.awaitCurrent();
    }

    /** How long ago this member last had applied everything that was committed; {@link Long#MAX_VALUE} if it never had. */
    public long lagMillis() {
        return reads.lagMillis();
    }

    /** Age of the block at a height, or of this member's newest block if that is lower; 0 if it cannot be read. */
    public long ageMillis(long height) {
        Engine engine = database.engine();
        long blocks = Math.min(height + 1, CatchUp.blocks(engine));
        try {
            long now = options.environment().clock().micros();
            return blocks == 0 ? 0 : Math.max(0, now - engine.pointAt(blocks).timestamp()) / 1000;
        } catch (IOException e) {
            LOG.debug("block {} cannot be read", blocks - 1, e);
            return 0;
        }
    }

    /** Whether this member leads the cluster and takes proposals. */
    public boolean isLeader() {
        return group.leads();
    }

    /** Name of the leader, or an empty text if this member knows none. */
    public String leaderId() {
        return group.leaderId();
    }

    /**
     * All members, this one first. Works without a majority, and takes at most about a second: a member that does not answer is
     * listed with what is known of it.
     */
    public List<MemberStatus> members() {
        return membership.members();
    }

    /**
     * Waits until all members that answer have overwritten an erased value and deleted it from their Raft logs, or until the time is
     * over. Returns how far each member is.
     *
     * @param erasure the result of {@link BlockDb#erase} on this member
     */
    public List<MemberErasure> awaitErased(Commit erasure, Duration patience) {
        return erasures.await(erasure.sequence() + erasure.entries() - 1, patience.toMillis());
    }

    /**
     * Adds a running server to the cluster, and returns when the change is committed. Adding a member again under the same address
     * succeeds.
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
        entrance.stop("this server is stopping");
        try {
            membership.handOver();
        } catch (IOException e) {
            LOG.info("no other member took the lead; they elect a leader once this member has stopped");
            LOG.debug("handing over failed", e);
        }
        proposer.close();
    }

    void stopThreads() {
        threads.stop();
        channels.closeLines();
        threads.awaitWorkers();
    }
}
