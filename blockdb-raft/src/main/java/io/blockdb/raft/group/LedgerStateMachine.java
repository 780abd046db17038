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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
 * The ledger as Ratis sees it: applies each committed entry of the log to the engine.
 *
 * <p>A block's position is the group's id, the term and the index of its entry. So the ledger itself says how far the
 * log was applied, and after a restart no entry is applied twice.
 *
 * <p>If the disk is full or the index cannot be flushed, this member keeps its vote and tries the same entry again. Any
 * other failure to apply ends its part in the group ({@link Listener#failed}); the others go on. A failure must never
 * be reported to Ratis as a failed reply: Ratis would then apply the next entry, and the ledgers would differ.
 *
 * <p>Threading: Ratis calls most methods from its updater thread, {@link #startTransaction} from many.
 */
public final class LedgerStateMachine extends DurableStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerStateMachine.class);

    /** How many of the newest hashes are kept to compare with the leader's. */
    private static final int RECENT_MAX = 1024;

    /** A proposal up to this size is read sooner than another thread wakes up. */
    private static final int SMALL_BYTES = 8 << 10;

    /**
     * A follower reads up to this number of entries before their turn, if each is at most {@link #READ_AHEAD_BYTES}
     * long.
     */
    private static final int READ_AHEAD_ENTRIES = 4;

    private static final int READ_AHEAD_BYTES = 1 << 20;

    /** Ratis keeps an entry until it is applied, and this class may keep its bytes and its batches. */
    private static final int COPIES = 3;

    private static final int ENTRY_OVERHEAD_BYTES = 1 << 10;

    /** Pause before an entry that could not be applied is tried again. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Gets the results of entries. Called from the updater thread, so it must not block. */
    public interface Listener {
        /** A proposal was applied; null: it was void, because it was made for another term. */
        void applied(long proposer, long number, @Nullable List<Outcome> outcomes);

        /** The log was applied up to an entry. No entry of an earlier term follows. */
        void reached(long term, long index);

        /**
         * Entries were passed over, such as because their blocks come from another member. Also called at each start.
         */
        void skipped();

        /** A block of this member differs from the leader's. */
        void differs();

        /**
         * An entry cannot be applied now, and nothing was changed. Returns whether this member tries again; if not, it
         * must leave its group, and {@link #failed} is not called.
         *
         * @param backlogBytes the memory of the entries that have arrived since the first attempt
         */
        boolean delayed(IOException cause, long backlogBytes);

        /** An entry can never be applied, or the Raft log cannot be written: this member has left its group. */
        void failed(Throwable cause);

        /** The leader's log does not reach back to what this member needs next: see {@code SnapshotInstaller}. */
        void needsBlocks(String leaderAddress);
    }

    private final Engine engine;
    private final Clock clock;
    private final Path directory;
    private final Executor decoders;
    private final Listener listener;
    private final LongConsumer onApplied;

    /** Held while the ledger changes, and while a point of it is taken. */
    private final Object lock = new Object();

    private volatile @Nullable RaftGroupId group;
    private volatile @Nullable SnapshotInfo snapshot;

    private final AtomicLong bytesSinceSnapshot = new AtomicLong();

    /** The members that were logged last. */
    private volatile String members = "";

    /** Where the newest erasure was applied, or a later point; null if nothing was ever erased. */
    private volatile @Nullable AppliedPoint erased;

    /** Changed under {@link #lock}. */
    private volatile @Nullable AppliedPoint applied;

    /** Whether blocks are fetched instead. Then nothing is applied any more, and another state machine follows. */
    private volatile boolean awaitsBlocks;

    /**
     * Whether this member leaves its group because it cannot apply an entry. All entries are then skipped until another
     * state machine follows. An exception would not do: Ratis never ends if it gets one while it closes.
     */
    private volatile boolean abandoned;

    /** The memory of all entries that have arrived. */
    private final AtomicLong arrivedBytes = new AtomicLong();

    /** Hashes of the newest blocks, by the number of blocks up to them. */
    @GuardedBy("lock")
    private final Map<Long, Hash> recent = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Hash> eldest) {
            return size() > RECENT_MAX;
        }
    };

    /**
     * @param directory where {@link AppliedPoint} is kept
     * @param decoders reads and hashes proposals before they are applied
     * @param onApplied receives the size in bytes of each proposal after it was applied. It must not block
     * @param awaitsBlocks whether a transfer of blocks has not ended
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
        LogSegments.recover(storage.getStorageDir().getRoot().toPath(), directory, point);
        getLifeCycle().startAndTransition(() -> {
            synchronized (lock) {
                set(point);
            }
        });
        // Fetched blocks may hold this member's own pending writes. The next term would otherwise send those again.
        listener.skipped();
    }

    /** The newer of the recorded point and the ledger's head, which is synced then. */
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
        recent.clear();
        LedgerPoint head = engine.head();
        if (head != null) {
            recent.put(head.blocks(), head.lastHash());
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

    /** A proposal that is read and hashed while it is on its way to a majority. */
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

    /** On the leader, before the entry is appended: adds the leader's time and newest block. */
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
     * On a follower, when the entry is appended and not yet committed. An entry that is applied soon is read now,
     * during its sync. Others are read when they are applied, so that a backlog is in memory only once.
     */
    @Override
    public TransactionContext startTransaction(LogEntryProto entry, RaftPeerRole role) {
        try {
            prepareAppend(entry.getSerializedSize());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        arrivedBytes.addAndGet((long) COPIES * entry.getSerializedSize() + ENTRY_OVERHEAD_BYTES);
        TransactionContext transaction = TransactionContext.newBuilder()
                .setStateMachine(this)
                .setLogEntry(entry)
                .setServerRole(role)
                .build();
        boolean soon = entry.getIndex() - getLastAppliedTermIndex().getIndex() <= READ_AHEAD_ENTRIES
                && entry.getSerializedSize() <= READ_AHEAD_BYTES;
        // The builder drops the context of an entry that has no request.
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
        tellReached(entry.getTerm(), entry.getIndex());
        onApplied.accept(bytes);
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    /** Applies an entry, and waits while this machine cannot store it. Tells the listener the result. */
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
                    tellApplied(sources, done);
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

    private void tellApplied(List<MergedProposal.Source> sources, @Nullable Applied done) {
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
            recent.put(head.blocks(), head.lastHash());
        }
        return result;
    }

    /**
     * Every proposal names the newest block of the leader, which must be this member's as well. If it is not, either
     * may be wrong: the members find out while this one goes on.
     */
    @GuardedBy("lock")
    private void compareWithLeader(ProposalHeader proposal) {
        Hash own = recent.get(proposal.blocks());
        if (own != null && !own.equals(proposal.lastHash())) {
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
     * Index of the entry that made the newest block; -1 if this group did not make it. A transfer of blocks that broke
     * off leaves it ahead of what Ratis has applied.
     */
    private long indexOfHead() {
        LedgerPoint head = engine.head();
        TermIndex entry = head == null ? null : RaftPositions.termIndex(group(), head.position());
        return entry == null ? -1 : entry.getIndex();
    }

    /** Entries that are not proposals, such as a change of the members, take an index as well. */
    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        synchronized (lock) {
            super.notifyTermIndexUpdated(term, index);
            reached(term, index);
        }
        tellReached(term, index);
    }

    private void tellReached(long term, long index) {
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
        if (!names.equals(members)) {
            members = names;
            LOG.info("the members of {} are {}", GroupIds.name(GroupIds.shardOf(group())), names);
        }
    }

    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        listener.failed(new IOException("the Raft log cannot be written: " + cause.getMessage(), cause));
    }

    // ---- Points that Ratis may forget the log up to

    /** How far the log was applied, and the ledger with it; null before the first entry. */
    public @Nullable AppliedPoint applied() {
        return applied;
    }

    /** No entry after this point holds an erased value; null if nothing was ever erased. */
    public @Nullable AppliedPoint erased() {
        return erased;
    }

    /** Syncs the ledger in the calling thread, while entries continue to be applied. */
    public void syncLedger() throws IOException {
        engine.sync();
    }

    /** Size of the proposals that were applied since the log was last purged. */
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
     * The future never completes: {@code SnapshotInstaller} replaces this state machine. Until then Ratis takes no
     * entries.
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

    /** Waits for an entry that is being applied, after which none is. Returns how far the log was applied. */
    public @Nullable AppliedPoint stopApplying() {
        synchronized (lock) {
            awaitsBlocks = true;
            return applied;
        }
    }
}
