package io.blockdb.raft.writes;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.Hash;
import io.blockdb.db.Batch;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.Outcome;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.Replication;
import io.blockdb.db.format.Break;
import io.blockdb.db.signing.KeyCensus;
import io.blockdb.locks.DistributedLocks;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.MemberService.SubmitOutcome;
import io.blockdb.raft.group.MemberThreads;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.ProposalCodec;
import io.blockdb.raft.log.ProposalHeader;
import io.blockdb.raft.signing.DivergenceDetector;
import io.blockdb.raft.signing.MemberKeys;
import io.blockdb.raft.upgrade.RulesVersionGate;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;

/**
 * Submits this member's writes to the Raft leader, and tracks them until they are applied locally.
 *
 * <p>Each proposal carries the term in which it was submitted, and state machines ignore it if it is logged in another
 * term. Once an entry of a later term is applied, a pending proposal can no longer take effect, and is safe to resubmit
 * under a new number. The outcome remains unknown if the proposal times out, sending it throws, or this member stops,
 * fails or skips log entries.
 *
 * <p>A proposal completes only after this member has applied it, so a client that stays with one member reads its own
 * writes.
 *
 * <p>Threading: thread-safe.
 */
public final class Proposer implements Replication {
    /** How long a proposal may take in total, including the wait for a leader and any resubmissions. */
    private static final long PROPOSAL_TIMEOUT_MILLIS = 10_000;

    private static final long RETRY_MILLIS = 10;

    /**
     * The size of the largest proposal that the leader may merge with others. A larger one justifies its own Raft
     * round.
     */
    private static final int MERGED_BYTES_MAX = 32 << 10;

    /**
     * The most operations that a group commit may have, if the next group is to wait for the same writers. After a
     * larger group, it is faster to collect their next writes while another round runs.
     */
    private static final int AWAITED_OPERATIONS_MAX = 64;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final ProposalMerger merger;
    private final Supplier<String> pauseReason;
    private final RulesVersionGate gate;
    private final DivergenceDetector divergenceDetector;
    private final MemberKeys keys;
    private final MemberThreads threads;
    private final DistributedLocks locks;
    /** A random id of this proposer, by which it recognises its own proposals in the Raft log. */
    private final long process = ThreadLocalRandom.current().nextLong();

    private final GroupLinger linger = new GroupLinger(System::nanoTime);
    private final AtomicLong numbers = new AtomicLong();
    private final Map<Long, InFlightProposal> pending = new ConcurrentHashMap<>();
    /**
     * Limits this member to one group of writes in flight. Writes that arrive meanwhile form the next group (group
     * commit). A Raft round costs much more CPU time than a write, so a few large groups are faster than many small,
     * overlapping ones.
     */
    private final Semaphore inFlightPermit = new Semaphore(1);

    /**
     * Whether the last group had several batches. Only then does this shard take turns with the member's other shards,
     * so that a single writer is never delayed.
     */
    private volatile boolean hadSeveralBatches;

    /** The action that ends this shard's most recent {@link MemberThreads#awaitTurn turn}. */
    private volatile Runnable turn = () -> {};

    /** The highest term of which this member has applied an entry. */
    private volatile long appliedTerm;

    /** The {@link System#nanoTime} at which this member last knew of a leader. */
    private volatile long leaderSeenAt = System.nanoTime();

    private volatile boolean closed;

    /** Why this member rejects writes, or null if it accepts them. */
    private volatile @Nullable Throwable rejectionCause;

    /** A proposal whose outcome is not known yet. It is reused for each resubmission. */
    private static final class InFlightProposal {
        final List<Batch> batches;
        final int share;
        final CompletableFuture<List<Outcome>> answer = new CompletableFuture<>();
        final long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PROPOSAL_TIMEOUT_MILLIS);
        volatile long term;

        InFlightProposal(List<Batch> batches, int share) {
            this.share = share;
            this.batches = batches;
        }

        boolean isLate() {
            return System.nanoTime() - deadline > 0;
        }
    }

    /**
     * Creates the proposer of one replica.
     *
     * @param pauseReason supplies the reason why this member temporarily rejects writes, or an empty string if it
     *     accepts them
     */
    public Proposer(
            ReplicationGroup group,
            MemberChannels channels,
            ProposalMerger merger,
            Supplier<String> pauseReason,
            RulesVersionGate gate,
            DivergenceDetector divergenceDetector,
            MemberKeys keys,
            MemberThreads threads,
            DistributedLocks locks) {
        this.group = group;
        this.channels = channels;
        this.merger = merger;
        this.pauseReason = pauseReason;
        this.gate = gate;
        this.divergenceDetector = divergenceDetector;
        this.keys = keys;
        this.threads = threads;
        this.locks = locks;
    }

    @Override
    public void batchArrived() {
        linger.batchArrived();
    }

    /**
     * Blocks until the next group commit may be proposed. The previous group must have completed, {@link GroupLinger}
     * must have stopped waiting, and it must be this shard's turn. The in-flight permit is released again at once,
     * because only one thread at a time proposes groups.
     */
    @Override
    public void awaitRoom() {
        inFlightPermit.acquireUninterruptibly();
        inFlightPermit.release();
        linger.await();
        if (hadSeveralBatches) {
            turn = threads.awaitTurn();
        }
    }

    @Override
    public CompletableFuture<List<Outcome>> replicate(List<Batch> batches) {
        return replicate(batches, WHOLE_BLOCK);
    }

    @Override
    public CompletableFuture<List<Outcome>> replicate(List<Batch> batches, int ownShare) {
        // If a member's shards take turns to propose, members rarely propose for the same shard at once. Waiting to
        // merge proposals would only add latency, so claim a whole block.
        int share = threads.takesTurns() ? WHOLE_BLOCK : ownShare;
        List<Batch> compatible;
        try {
            compatible = gate.pass(batches);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        inFlightPermit.acquireUninterruptibly();
        assert inFlightPermit.availablePermits() == 0 : "only one group is in flight";
        hadSeveralBatches = batches.size() > 1;
        Runnable endTurn = turn;
        int operations =
                batches.stream().mapToInt(batch -> batch.operations().size()).sum();
        int awaited = share < WHOLE_BLOCK / 2 && operations <= AWAITED_OPERATIONS_MAX ? batches.size() : 0;
        long begun = System.nanoTime();
        return propose(compatible, share).whenComplete((applied, failure) -> {
            linger.answering(awaited, System.nanoTime() - begun);
            endTurn.run();
            inFlightPermit.release();
        });
    }

    /**
     * Proposes an entry without writes, and returns a future that completes once this member has applied it. Does not
     * block.
     */
    public CompletableFuture<Void> proposeNothing() {
        InFlightProposal proposal = new InFlightProposal(List.of(), WHOLE_BLOCK);
        sendAfter(proposal, 0);
        return proposal.answer.thenApply(applied -> null);
    }

    /** Returns whether this proposer is closed or has been told to {@link #refuse} writes. */
    public boolean refuses() {
        return closed || rejectionCause != null;
    }

    private CompletableFuture<List<Outcome>> propose(List<Batch> batches, int share) {
        InFlightProposal proposal = new InFlightProposal(batches, share);
        send(proposal);
        return proposal.answer;
    }

    /**
     * Sends a proposal, and fails it if sending throws, as Ratis does while closing. An uncompleted proposal would keep
     * the in-flight permit and block all later ones.
     */
    private void send(InFlightProposal proposal) {
        try {
            trySend(proposal);
        } catch (RuntimeException | Error e) {
            failSending(proposal, e);
        }
    }

    private void failSending(InFlightProposal proposal, Throwable cause) {
        pending.values().remove(proposal);
        proposal.answer.completeExceptionally(
                new OutcomeUnknownException("the write could not be sent to the leader: " + cause, cause));
    }

    private void trySend(InFlightProposal proposal) {
        RaftPeer leader = group.leader();
        long term = group.term();
        if (closed) {
            proposal.answer.completeExceptionally(new ReadOnlyException("this server is stopping", null));
            return;
        }
        Throwable reason = rejectionCause;
        if (reason != null) {
            proposal.answer.completeExceptionally(
                    new ReadOnlyException("this member takes no writes: " + reason.getMessage(), reason));
            return;
        }
        String refused = proposal.batches.isEmpty() ? "" : pauseReason.get();
        if (!refused.isEmpty()) {
            proposal.answer.completeExceptionally(
                    new ReadOnlyException("this member takes no writes: " + refused, null));
            return;
        }
        if (leader == null) {
            sendLater(proposal);
            return;
        }
        leaderSeenAt = System.nanoTime();
        assert !pending.containsValue(proposal) : "a proposal is resubmitted only after its old number is given up";
        long number = numbers.incrementAndGet();
        proposal.term = term;
        pending.put(number, proposal);
        // A concurrent reached(), close() or failAll() may have passed over the map before this proposal was in it.
        if (appliedTerm > term || refuses()) {
            resubmit(number);
            return;
        }
        ByteWriter out = ProposalHeader.begin(term, process, number);
        ProposalCodec.write(out, proposal.batches);
        byte[] bytes = out.toBytes();
        ProposalHeader.setShare(bytes, bytes.length > MERGED_BYTES_MAX ? WHOLE_BLOCK : proposal.share);
        boolean leads = group.isSelf(leader);
        CompletableFuture<SubmitOutcome> submitted =
                leads ? merger.submit(null, bytes) : MemberService.propose(channels, leader, bytes);
        CompletableFuture<?> unused = submitted.whenComplete((outcome, failure) -> {
            if (leads && failure != null) {
                failSending(proposal, failure);
            } else if (outcome == SubmitOutcome.NOT_APPENDED) {
                resubmit(number);
            } else if (outcome == SubmitOutcome.DISK_FULL && pending.remove(number) != null) {
                proposal.answer.completeExceptionally(
                        new ReadOnlyException("the leader's disk is nearly full; nothing was written", null));
            }
        });
    }

    /**
     * Resubmits a pending proposal under a new number. The caller must know that the earlier submission can never take
     * effect.
     */
    private void resubmit(long number) {
        InFlightProposal proposal = pending.remove(number);
        if (proposal != null) {
            sendLater(proposal);
        }
    }

    private void sendLater(InFlightProposal proposal) {
        // Also time out from when a leader was last known, so that the proposals queued behind this one do not each
        // wait for the full timeout.
        boolean leaderless = System.nanoTime() - leaderSeenAt > TimeUnit.MILLISECONDS.toNanos(PROPOSAL_TIMEOUT_MILLIS);
        if (leaderless || proposal.isLate()) {
            proposal.answer.completeExceptionally(new ReadOnlyException(
                    "the cluster has no leader: check that a majority of its members runs and can reach each other;"
                            + " nothing was written",
                    null));
            return;
        }
        sendAfter(proposal, RETRY_MILLIS);
    }

    private void sendAfter(InFlightProposal proposal, long millis) {
        threads.schedule(TimeUnit.MILLISECONDS.toNanos(millis), () -> send(proposal));
    }

    /**
     * Reports that this member has applied a proposal's log entry. If the proposal is this proposer's own, it is
     * completed or resubmitted.
     *
     * @param outcomes the outcome of each batch, or null if the proposal was ignored because it was logged in another
     *     term
     */
    public void applied(long proposer, long number, @Nullable List<Outcome> outcomes) {
        if (proposer != process) {
            return;
        }
        if (outcomes == null) {
            resubmit(number);
            return;
        }
        InFlightProposal proposal = pending.remove(number);
        if (proposal != null) {
            proposal.answer.complete(outcomes);
        }
    }

    /**
     * Reports that this member has applied an entry of a term. Pending proposals of earlier terms can no longer take
     * effect, and are resubmitted.
     */
    public void reached(long term) {
        if (term <= appliedTerm) {
            return;
        }
        appliedTerm = term;
        pending.forEach((number, proposal) -> {
            if (proposal.term < term) {
                resubmit(number);
            }
        });
    }

    /**
     * Fails the pending proposals that have timed out with an {@link OutcomeUnknownException}. Called once a second.
     */
    public void abandonOverdue() {
        if (group.leader() != null) {
            leaderSeenAt = System.nanoTime();
        }
        pending.forEach((number, proposal) -> {
            if (proposal.isLate() && pending.remove(number) != null) {
                proposal.answer.completeExceptionally(unknown());
            }
        });
    }

    private static OutcomeUnknownException unknown() {
        return new OutcomeUnknownException(
                "outcome unknown: the cluster did not answer in time, and may still commit the write", null);
    }

    /**
     * Rejects new writes with the given cause, or accepts them again if it is null. Proposals that were already
     * submitted continue.
     */
    public void refuse(@Nullable Throwable reason) {
        rejectionCause = reason;
    }

    /** Rejects all further writes, and fails the pending proposals with an {@link OutcomeUnknownException}. */
    public void failAll(Throwable reason) {
        refuse(reason);
        abandon();
    }

    /** Closes this proposer permanently, and fails the pending proposals with an {@link OutcomeUnknownException}. */
    public void close() {
        closed = true;
        abandon();
    }

    /** Fails all pending proposals with an {@link OutcomeUnknownException}, so that none of them is resubmitted. */
    public void abandon() {
        pending.forEach((number, proposal) -> {
            if (pending.remove(number) != null) {
                proposal.answer.completeExceptionally(unknown());
            }
        });
    }

    @Override
    public void awaitAgreement(long blocks, Hash root) throws IOException {
        Throwable reason = rejectionCause;
        if (reason != null) {
            throw new CannotSignException("this member signs nothing: " + reason.getMessage(), reason);
        }
        divergenceDetector.requireSameRoot(blocks, root);
    }

    @Override
    public void awaitKey() {
        keys.awaitSettled();
    }

    @Override
    public KeyCensus census() {
        return keys.census();
    }

    @Override
    public void awaitNewKeys() {
        keys.awaitNewKeys();
    }

    @Override
    public @Nullable String keyProblem() {
        return keys.whyStuck();
    }

    @Override
    public void requireLevel(int level) {
        gate.requireLevel(level);
    }

    @Override
    public boolean allKnow(int level) {
        return gate.allKnow(level);
    }

    @Override
    public void shareBreaks(List<Break> waiting) {
        MemberService.share(channels, group.others(), waiting);
    }

    @Override
    public boolean leads() {
        return !refuses() && group.leads();
    }

    /**
     * Returns the cluster's lock manager for shard 0, and null for other shards. Shard 0 manages the locks for the keys
     * of all shards, because every member holds it.
     */
    @Override
    public @Nullable DistributedLocks locks() {
        return group.shard() == 0 ? locks : null;
    }

    @Override
    public Set<String> otherNodes() {
        return group.otherMembers().stream()
                .map(peer -> Voter.nameOf(peer.getId()))
                .collect(Collectors.toSet());
    }
}
