package io.blockdb.raft.group;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.ByteReader;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.db.Applied;
import io.blockdb.db.Batch;
import io.blockdb.db.Engine;
import io.blockdb.db.Outcome;
import io.blockdb.db.Proposal;
import io.blockdb.io.Environment.Clock;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.log.LedgerSnapshot;
import io.blockdb.raft.log.MergedProposal;
import io.blockdb.raft.log.ProposalHeader;
import io.blockdb.raft.log.RaftPositions;
import io.blockdb.raft.ratis.DurableStateMachine;
import io.blockdb.raft.ratis.LogSegments;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft state machine: applies each committed log entry to the storage engine.
 *
 * <p>Each block records the group ID, term and index of its Raft entry. The ledger itself therefore tracks the applied
 * index, and no entry is applied twice after a restart. A Ratis snapshot is only an {@link AppliedPoint} up to which
 * the ledger is synced.
 *
 * <p>If the disk is full or the LSM index cannot be flushed, this member keeps voting and retries the same entry. After
 * any other failure to apply an entry, it leaves the group ({@link Listener#failed}), and the other members continue. A
 * failure must never be returned to Ratis as a failed reply: Ratis would apply the next entry, and the ledgers would
 * diverge.
 *
 * <p>Threading: Ratis calls most methods from its updater thread, and {@link #startTransaction} from many threads.
 */
public final class LedgerStateMachine extends DurableStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerStateMachine.class);

    /**
     * The maximum size of a proposal that is decoded on the calling thread, which is faster than waking a decoder
     * thread.
     */
    private static final int SMALL_BYTES = 8 << 10;

    /**
     * How many entries beyond the applied index a follower decodes in advance, if each has at most
     * {@link #READ_AHEAD_BYTES}.
     */
    private static final int READ_AHEAD_ENTRIES = 4;

    private static final int READ_AHEAD_BYTES = 1 << 20;

    /**
     * How many copies of an unapplied entry may be in memory: Ratis's own, and this class's bytes and decoded batches.
     */
    private static final int COPIES_PER_ENTRY = 3;

    private static final int ENTRY_OVERHEAD_BYTES = 1 << 10;

    /** The pause before retrying an entry that could not be applied. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Receives the state machine's events. Most calls come from Ratis's updater thread, so they must not block. */
    public interface Listener {
        /**
         * Called when a proposal has been applied. {@code outcomes} is null if the proposal was ignored because it was
         * logged in a different term than it was submitted in.
         */
        void applied(long proposer, long number, @Nullable List<Outcome> outcomes);

        /**
         * Called when the log has been applied up to the entry with this term and index. No entry of an earlier term
         * follows.
         */
        void reached(long term, long index);

        /**
         * Called when entries were skipped without reporting their outcomes, for example because their blocks are
         * fetched from another member. Also called at each start of the state machine.
         */
        void skipped();

        /** Called when a local block's hash differs from the leader's. */
        void differs();

        /**
         * Called when an entry cannot be applied now, and nothing was changed. Returns whether to retry. If not, this
         * member must leave its group, and {@link #failed} is not called.
         *
         * @param backlogBytes the estimated memory of the entries that have arrived since the first attempt
         */
        boolean delayed(IOException cause, long backlogBytes);

        /**
         * Called when an entry can never be applied, or the Raft log cannot be written. This member no longer takes
         * part in its group.
         */
        void failed(Throwable cause);

        /**
         * Called when the leader has purged the entries that this member needs next, so that {@code SnapshotInstaller}
         * must fetch blocks instead.
         */
        void needsBlocks(String leaderAddress);
    }

    private final Engine engine;
    private final Clock clock;
    private final Path directory;
    private final Executor decoders;
    private final Listener listener;
    private final LongConsumer onApplied;

    /**
     * Held while an entry is applied to the ledger, and while the applied point is updated, so that the two stay
     * consistent.
     */
    private final Object lock = new Object();

    private volatile @Nullable RaftGroupId group;
    private volatile @Nullable SnapshotInfo snapshot;

    private final AtomicLong bytesSinceSnapshot = new AtomicLong();

    /**
     * The member names in the last log message about the configuration, which is not repeated while they are unchanged.
     */
    private volatile String loggedMemberNames = "";

    /** The point at which the newest erasure was applied, or a later point; null if nothing was ever erased. */
    private volatile @Nullable AppliedPoint erased;

    /** The last applied Raft entry; null before the first one. Written under {@link #lock}. */
    private volatile @Nullable AppliedPoint applied;

    /**
     * Whether this member is fetching blocks instead of applying entries. This instance then applies nothing more, and
     * a new state machine replaces it after the transfer.
     */
    private volatile boolean awaitsBlocks;

    /**
     * Whether this member is leaving its group because it cannot apply an entry. This instance then skips all entries,
     * until a new state machine replaces it. It must not throw instead, because Ratis hangs if it gets an exception
     * while closing.
     */
    private volatile boolean abandoned;

    /**
     * The cumulative estimated memory, in bytes, of all entries received as a follower. Its growth during a stall
     * measures the backlog.
     */
    private final AtomicLong arrivedBytes = new AtomicLong();

    /** The hashes of the most recent blocks, for comparison with the leader's. */
    @GuardedBy("lock")
    private final RecentHashes recentHashes = new RecentHashes();

    /**
     * Creates the state machine for one start of a Raft group.
     *
     * @param directory where the {@link AppliedPoint} is stored
     * @param decoders decodes and hashes proposals before they are applied
     * @param onApplied receives the size in bytes of each applied proposal. It must not block
     * @param awaitsBlocks whether a block transfer is unfinished, so that no entry may be applied
     */
    public LedgerStateMachine(
            Engine engine,
            Clock clock,
            Path directory,
            Executor decoders,
            Listener listener,
            LongConsumer onApplied,
            boolean awaitsBlocks) {
        this.awaitsBlocks = awaitsBlocks;
        this.engine = engine;
        this.clock = clock;
        this.directory = directory;
        this.decoders = decoders;
        this.listener = listener;
        this.onApplied = onApplied;
    }

    // ---- Starting

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage) throws IOException {
        super.initialize(server, groupId, storage);
        group = groupId;
        AppliedPoint point = load();
        if (!awaitsBlocks) {
            // No transfer will follow. An older release finishes a transfer without deleting the engine's marker.
            engine.abandonCopy();
        }
        LogSegments.recover(storage.getStorageDir().getRoot().toPath(), directory, point);
        getLifeCycle().startAndTransition(() -> {
            synchronized (lock) {
                set(point);
            }
        });
        // Fail this member's pending writes as unknown. Blocks fetched from another member may already contain them, so
        // they must not be resubmitted in the next term.
        listener.skipped();
    }

    /**
     * Returns the point from which to resume applying: the stored {@link AppliedPoint} or the ledger's newest block,
     * whichever is later. In the second case, syncs the ledger and stores the point. Returns null if the group has
     * neither.
     */
    private @Nullable AppliedPoint load() throws IOException {
        RaftGroupId id = group();
        AppliedPoint recorded = AppliedPoint.read(directory, id);
        LedgerPoint head = engine.head();
        TermIndex ofHead = head == null ? null : RaftPositions.termIndex(group(), head.position());
        if (recorded != null && (head == null || head.blocks() < recorded.blocks())) {
            throw new IOException("the ledger has " + (head == null ? 0 : head.blocks()) + " blocks, but "
                    + recorded.blocks()
                    + " were applied: blocks were lost. Move this data directory away. Then restore a"
                    + " backup, or start with an empty directory if the other members have a leader");
        }
        if (head != null && ofHead != null && (recorded == null || ofHead.getIndex() > recorded.index())) {
            engine.sync();
            AppliedPoint point = new AppliedPoint(ofHead.getTerm(), ofHead.getIndex(), head.blocks());
            point.write(directory, id);
            return point;
        }
        return recorded;
    }

    @GuardedBy("lock")
    private void set(@Nullable AppliedPoint point) {
        applied = point;
        erased = engine.hasErasures() ? point : null;
        recentHashes.clear();
        LedgerPoint head = engine.head();
        if (head != null) {
            recentHashes.put(head.blocks(), head.lastHash());
        }
        TermIndex last = point == null ? null : TermIndex.valueOf(point.term(), point.index());
        snapshot = last == null ? null : new LedgerSnapshot(last);
        setLastAppliedTermIndex(last == null ? TermIndex.INITIAL_VALUE : last);
    }

    private RaftGroupId group() {
        RaftGroupId id = group;
        if (id == null) {
            throw new IllegalStateException("the state machine was not initialized");
        }
        return id;
    }

    // ---- Proposals

    /** A proposal whose batches are decoded and hashed while it is being replicated. */
    private final class DecodedProposal {
        final ProposalHeader header;
        final CompletableFuture<MergedProposal> content;

        DecodedProposal(byte[] bytes) throws IOException {
            ByteReader in = new ByteReader("Raft log", 0, bytes, 0, bytes.length);
            header = ProposalHeader.read(in);

            content = CompletableFuture.supplyAsync(
                    () -> {
                        try {
                            return MergedProposal.read(header, in);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    },
                    bytes.length <= SMALL_BYTES ? Runnable::run : decoders);
        }
    }

    /**
     * Stamps a proposal with the leader's time and newest block hash. Ratis calls this on the leader, before it appends
     * the entry.
     */
    @Override
    public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
        byte[] proposal = ((ProposalMessage) request.getMessage()).take();
        prepareAppend(proposal.length);
        LedgerPoint head = engine.head();
        ProposalHeader.complete(
                proposal, clock.micros(), head == null ? 0 : head.blocks(), head == null ? Hash.ZERO : head.lastHash());
        return TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .setLogData(UnsafeByteOperations.unsafeWrap(proposal))
                .setStateMachineContext(new DecodedProposal(proposal))
                .build();
    }

    /**
     * Prepares an entry that a follower has appended, before it is committed. An entry that will be applied soon is
     * decoded now, overlapping its fsync. Other entries are decoded when they are applied, so that a backlog is in
     * memory only once.
     */
    @Override
    public TransactionContext startTransaction(LogEntryProto entry, RaftPeerRole role) {
        try {
            prepareAppend(entry.getSerializedSize());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        arrivedBytes.addAndGet((long) COPIES_PER_ENTRY * entry.getSerializedSize() + ENTRY_OVERHEAD_BYTES);
        TransactionContext transaction = TransactionContext.newBuilder()
                .setStateMachine(this)
                .setLogEntry(entry)
                .setServerRole(role)
                .build();
        boolean soon = entry.getIndex() - getLastAppliedTermIndex().getIndex() <= READ_AHEAD_ENTRIES
                && entry.getSerializedSize() <= READ_AHEAD_BYTES;
        // Set the context afterwards, because the builder drops it for an entry without a client request.
        return soon ? transaction.setStateMachineContext(decoded(entry)) : transaction;
    }

    private Object decoded(LogEntryProto entry) {
        try {
            return new DecodedProposal(
                    entry.getStateMachineLogEntry().getLogData().toByteArray());
        } catch (IOException e) {
            return e;
        }
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        Object context = transaction.getStateMachineContext();
        try {
            Object decoded = context == null ? decoded(entry) : context;
            if (decoded instanceof IOException e) {
                throw e;
            }
            applyWhenPossible((DecodedProposal) decoded, entry);
        } catch (IOException | RuntimeException | Error e) {
            LOG.error("entry {} of the Raft log cannot be applied; this member leaves its group", entry.getIndex(), e);
            listener.failed(e);
            throw new IllegalStateException("entry " + entry.getIndex() + " cannot be applied", e);
        }

        int bytes = entry.getStateMachineLogEntry().getLogData().size();
        bytesSinceSnapshot.addAndGet(bytes);
        notifyReached(entry.getTerm(), entry.getIndex());
        onApplied.accept(bytes);
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    /**
     * Applies an entry, and reports the outcome to the listener. Blocks and retries while the entry cannot be stored,
     * as on a full disk.
     */
    private void applyWhenPossible(DecodedProposal proposal, LogEntryProto entry) throws IOException {
        List<Batch> batches =
                proposal.header.term() == entry.getTerm() ? content(proposal).batches() : null;
        List<MergedProposal.Source> sources = batches != null || proposal.header.isMerged()
                ? content(proposal).sources()
                : List.of(new MergedProposal.Source(proposal.header.proposer(), proposal.header.number(), 0));
        Position position = RaftPositions.of(group(), entry.getTerm(), entry.getIndex());
        long arrivedBefore = arrivedBytes.get();
        for (; ; ) {
            try {
                boolean skipped;
                Applied done;
                synchronized (lock) {
                    long newestErasure = engine.newestErasure();
                    skipped = skipsAll() || entry.getIndex() <= indexOfHead();
                    done = batches == null || skipped ? null : apply(proposal.header, batches, position);
                    reached(entry.getTerm(), entry.getIndex());
                    if (skipped ? engine.hasErasures() : engine.newestErasure() != newestErasure) {
                        erased = applied;
                    }
                }
                if (skipped) {
                    listener.skipped();
                } else {
                    notifyApplied(sources, done);
                }
                return;
            } catch (IOException e) {
                if (e instanceof CorruptionException
                        || engine.writeFailure() != null
                        || engine.appliedPosition().equals(position)) {
                    throw e;
                }
                if (!listener.delayed(e, arrivedBytes.get() - arrivedBefore)) {
                    abandoned = true;
                    continue;
                }
            }
            LockSupport.parkNanos(RETRY_NANOS);
        }
    }

    private void notifyApplied(List<MergedProposal.Source> sources, @Nullable Applied done) {
        int from = 0;
        for (MergedProposal.Source source : sources) {
            int to = from + source.batches();
            listener.applied(
                    source.proposer(),
                    source.number(),
                    done == null ? null : done.outcomes().subList(from, to));
            from = to;
        }
        assert done == null || from == done.outcomes().size() : "each batch has one outcome, and the trailer has none";
    }

    private boolean skipsAll() {
        return awaitsBlocks || abandoned;
    }

    private static MergedProposal content(DecodedProposal proposal) throws IOException {
        try {
            return proposal.content.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof UncheckedIOException io ? io.getCause() : new IOException(e.getCause());
        }
    }

    @GuardedBy("lock")
    private Applied apply(ProposalHeader proposal, List<Batch> batches, Position position) throws IOException {
        compareWithLeader(proposal);
        if (batches.isEmpty()) {
            return new Applied(List.of(), null);
        }
        Applied result = engine.apply(new Proposal(position, proposal.timestamp(), null, batches));
        engine.publish(position);
        LedgerPoint head = result.head();
        if (head != null) {
            recentHashes.put(head.blocks(), head.lastHash());
        }
        return result;
    }

    /**
     * Compares the leader's newest block hash, which every proposal carries, with the local block at that height. On a
     * mismatch, either this member or the leader may be wrong. So this method only notifies the listener, and applying
     * continues.
     */
    @GuardedBy("lock")
    private void compareWithLeader(ProposalHeader proposal) {
        if (recentHashes.contradicts(proposal.blocks(), proposal.lastHash())) {
            listener.differs();
        }
    }

    @GuardedBy("lock")
    private void reached(long term, long index) {
        LedgerPoint head = engine.head();
        if (!skipsAll() && index >= indexOfHead()) {
            applied = new AppliedPoint(term, index, head == null ? 0 : head.blocks());
        }
        updateLastAppliedTermIndex(term, index);
    }

    /**
     * Returns the index of the Raft entry that created the newest block, or -1 if that block is not from this group.
     * After an interrupted block transfer, this is ahead of Ratis's applied index.
     */
    private long indexOfHead() {
        LedgerPoint head = engine.head();
        TermIndex entry = head == null ? null : RaftPositions.termIndex(group(), head.position());
        return entry == null ? -1 : entry.getIndex();
    }

    /** Advances the applied point past an entry that is not a proposal, such as a configuration change. */
    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        synchronized (lock) {
            super.notifyTermIndexUpdated(term, index);
            reached(term, index);
        }
        notifyReached(term, index);
    }

    private void notifyReached(long term, long index) {
        if (!skipsAll()) {
            listener.reached(term, index);
        }
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId leader) {
        LOG.info("{} leads {}", Voter.nameOf(leader), GroupIds.name(GroupIds.shardOf(self.getGroupId())));
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto configuration) {
        String names = configuration.getPeersList().stream()
                .map(peer -> Voter.nameOf(RaftPeerId.valueOf(peer.getId())))
                .sorted()
                .collect(Collectors.joining(", "));
        if (!names.equals(loggedMemberNames)) {
            loggedMemberNames = names;
            LOG.info("the members of {} are {}", GroupIds.name(GroupIds.shardOf(group())), names);
        }
    }

    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        listener.failed(new IOException("the Raft log cannot be written: " + cause.getMessage(), cause));
    }

    // ---- Snapshots, up to which Ratis may purge the log

    /**
     * Returns the last applied Raft entry with the ledger's block count at that entry, or null before the first entry.
     */
    public @Nullable AppliedPoint applied() {
        return applied;
    }

    /** Returns a point after which no Raft entry contains an erased value, or null if nothing was ever erased. */
    public @Nullable AppliedPoint erased() {
        return erased;
    }

    /** Syncs the ledger on the calling thread, while entries continue to be applied. */
    public void syncLedger() throws IOException {
        engine.sync();
    }

    /** Returns the total bytes of the proposals that were applied since the last snapshot. */
    public long bytesSinceSnapshot() {
        return bytesSinceSnapshot.get();
    }

    @Override
    public long takeSnapshot() throws IOException {
        AppliedPoint point = applied();
        if (point == null || point.index() < 0) {
            return -1;
        }
        storeMembers(point.index());
        engine.sync();
        point.write(directory, group());
        snapshot = new LedgerSnapshot(TermIndex.valueOf(point.term(), point.index()));
        bytesSinceSnapshot.set(0);
        return point.index();
    }

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        return snapshot;
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return new StateMachineStorage() {
            @Override
            public void init(RaftStorage storage) {}

            @Override
            public @Nullable SnapshotInfo getLatestSnapshot() {
                return snapshot;
            }

            @Override
            public void format() {}

            @Override
            public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {}
        };
    }

    // ---- Catching up

    /**
     * Starts a block transfer when the leader reports that it has purged the entries that this member needs. The
     * returned future never completes: Ratis accepts no entries until {@code SnapshotInstaller} has replaced this state
     * machine.
     */
    @Override
    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(RoleInfoProto role, TermIndex firstInLog) {
        String leader = role.getFollowerInfo().getLeaderInfo().getId().getAddress();
        LOG.debug("the leader's log begins at {}: fetching blocks from {}", firstInLog, leader);
        awaitsBlocks = true;
        listener.needsBlocks(leader);
        return new CompletableFuture<>();
    }

    public boolean awaitsBlocks() {
        return awaitsBlocks;
    }

    /**
     * Stops applying entries, after waiting for one that is being applied. Returns the last applied point, or null if
     * there is none.
     */
    public @Nullable AppliedPoint stopApplying() {
        synchronized (lock) {
            awaitsBlocks = true;
            return applied;
        }
    }
}
