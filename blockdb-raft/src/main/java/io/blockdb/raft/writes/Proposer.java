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
 * Has the cluster commit what this member's clients write.
 *
 * <p>A proposal names the term for which it was made, and is void in any other. So a member knows what became of its
 * proposals when it applies an entry of a later term: what was not applied by then never will be, and is proposed again
 * under a new number. Only a broken connection to a leader that stays, or the end of this process, leaves an outcome
 * unknown.
 *
 * <p>A proposal is answered once this member has applied it, so a client that stays with one member reads its own
 * writes.
 *
 * <p>Threading: any thread.
 */
public final class Proposer implements Replication {
    /** How long a write waits for a leader, and for its outcome. */
    private static final long PATIENCE_MILLIS = 10_000;

    private static final long RETRY_MILLIS = 10;

    /** A larger proposal is worth a round of its own, and is not merged with others. */
    private static final int MERGED_BYTES_MAX = 32 << 10;

    /**
     * The writers of a larger group are not waited for. It is faster to take their next writes while another round
     * runs.
     */
    private static final int AWAITED_OPERATIONS_MAX = 64;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final ProposalMerger merger;
    private final Supplier<String> refusal;
    private final RulesVersionGate gate;
    private final DivergenceDetector divergenceDetector;
    private final MemberKeys keys;
    private final MemberThreads threads;
    private final DistributedLocks locks;
    private final long process = ThreadLocalRandom.current().nextLong();
    private final GroupLinger linger = new GroupLinger(System::nanoTime);
    private final AtomicLong numbers = new AtomicLong();
    private final Map<Long, InFlightProposal> pending = new ConcurrentHashMap<>();
    /**
     * One group is under way at a time. What is written meanwhile becomes the next one. A round of Raft costs much more
     * processor time than a write, so few large groups are faster than many small ones that overlap.
     */
    private final Semaphore room = new Semaphore(1);

    /** Whether the last group had several batches. A writer that is alone never waits for a turn. */
    private volatile boolean crowded;

    /** Ends this shard's last {@link MemberThreads#awaitTurn turn}. */
    private volatile Runnable turn = () -> {};

    /** The newest term of which an entry was applied here. */
    private volatile long termReached;

    /** When this member last knew a leader. */
    private volatile long ledAt = System.nanoTime();

    private volatile boolean closed;

    /** Why this member takes no writes; null: it does. */
    private volatile @Nullable Throwable obstacle;

    /** A proposal that is not answered. */
    private static final class InFlightProposal {
        final List<Batch> batches;
        final int share;
        final CompletableFuture<List<Outcome>> answer = new CompletableFuture<>();
        final long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PATIENCE_MILLIS);
        volatile long term;

        InFlightProposal(List<Batch> batches, int share) {
            this.share = share;
            this.batches = batches;
        }

        boolean isLate() {
            return System.nanoTime() - deadline > 0;
        }
    }

    /** @param refusal why this member takes no writes for the time being; empty if it does */
    public Proposer(
            ReplicationGroup group,
            MemberChannels channels,
            ProposalMerger merger,
            Supplier<String> refusal,
            RulesVersionGate gate,
            DivergenceDetector divergenceDetector,
            MemberKeys keys,
            MemberThreads threads,
            DistributedLocks locks) {
        this.group = group;
        this.channels = channels;
        this.merger = merger;
        this.refusal = refusal;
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

    /** Only one thread hands over groups, so the room that it has seen is still there when it does. */
    @Override
    public void awaitRoom() {
        room.acquireUninterruptibly();
        room.release();
        linger.await();
        if (crowded) {
            turn = threads.awaitTurn();
        }
    }

    @Override
    public CompletableFuture<List<Outcome>> replicate(List<Batch> batches) {
        return replicate(batches, WHOLE_BLOCK);
    }

    @Override
    public CompletableFuture<List<Outcome>> replicate(List<Batch> batches, int ownShare) {
        // Members whose shards take turns rarely propose for the same shard together, so waiting for that would only
        // cost time.
        int share = threads.takesTurns() ? WHOLE_BLOCK : ownShare;
        List<Batch> understood;
        try {
            understood = gate.pass(batches);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        room.acquireUninterruptibly();
        crowded = batches.size() > 1;
        Runnable endTurn = turn;
        int operations =
                batches.stream().mapToInt(batch -> batch.operations().size()).sum();
        int awaited = share < WHOLE_BLOCK / 2 && operations <= AWAITED_OPERATIONS_MAX ? batches.size() : 0;
        long begun = System.nanoTime();
        return propose(understood, share).whenComplete((applied, failure) -> {
            linger.answering(awaited, System.nanoTime() - begun);
            endTurn.run();
            room.release();
        });
    }

    /** Appends an entry without writes, and completes once this member has applied it. Returns at once. */
    public CompletableFuture<Void> proposeNothing() {
        InFlightProposal proposal = new InFlightProposal(List.of(), WHOLE_BLOCK);
        sendAfter(proposal, 0);
        return proposal.answer.thenApply(applied -> null);
    }

    /** Whether this member takes no writes now. */
    public boolean refuses() {
        return closed || obstacle != null;
    }

    private CompletableFuture<List<Outcome>> propose(List<Batch> batches, int share) {
        InFlightProposal proposal = new InFlightProposal(batches, share);
        send(proposal);
        return proposal.answer;
    }

    /** Answers the proposal if sending throws, as Ratis does while it closes. Otherwise no later one would be sent. */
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
        Throwable reason = obstacle;
        if (reason != null) {
            proposal.answer.completeExceptionally(
                    new ReadOnlyException("this member takes no writes: " + reason.getMessage(), reason));
            return;
        }
        String refused = proposal.batches.isEmpty() ? "" : refusal.get();
        if (!refused.isEmpty()) {
            proposal.answer.completeExceptionally(
                    new ReadOnlyException("this member takes no writes: " + refused, null));
            return;
        }
        if (leader == null) {
            sendLater(proposal);
            return;
        }
        ledAt = System.nanoTime();
        long number = numbers.incrementAndGet();
        proposal.term = term;
        pending.put(number, proposal);
        if (termReached > term) {
            sendAgain(number);
            return;
        }
        ByteWriter out = ProposalHeader.begin(term, process, number);
        ProposalCodec.write(out, proposal.batches);
        byte[] bytes = out.toBytes();
        ProposalHeader.setShare(bytes, bytes.length > MERGED_BYTES_MAX ? WHOLE_BLOCK : proposal.share);
        boolean leads = group.isSelf(leader);
        CompletableFuture<SubmitOutcome> submitted =
                leads ? merger.submit(null, bytes) : MemberService.propose(channels, leader, bytes);
        CompletableFuture<?> unused = submitted.whenComplete((answer, failure) -> {
            if (leads && failure != null) {
                failSending(proposal, failure);
            } else if (answer == SubmitOutcome.NOT_APPENDED) {
                sendAgain(number);
            } else if (answer == SubmitOutcome.DISK_FULL && pending.remove(number) != null) {
                proposal.answer.completeExceptionally(
                        new ReadOnlyException("the leader's disk is nearly full; nothing was written", null));
            }
        });
    }

    /** Sends a proposal again that the cluster will never apply. */
    private void sendAgain(long number) {
        InFlightProposal proposal = pending.remove(number);
        if (proposal != null) {
            sendLater(proposal);
        }
    }

    private void sendLater(InFlightProposal proposal) {
        // Later proposals do not wait as long again, because they queue behind this one.
        boolean leaderless = System.nanoTime() - ledAt > TimeUnit.MILLISECONDS.toNanos(PATIENCE_MILLIS);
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

    /** A proposal was applied here; null: it was void. */
    public void applied(long proposer, long number, @Nullable List<Outcome> outcomes) {
        if (proposer != process) {
            return;
        }
        if (outcomes == null) {
            sendAgain(number);
            return;
        }
        InFlightProposal proposal = pending.remove(number);
        if (proposal != null) {
            proposal.answer.complete(outcomes);
        }
    }

    /** An entry of a term was applied here: proposals for earlier terms that are still pending never will be. */
    public void reached(long term) {
        if (term <= termReached) {
            return;
        }
        termReached = term;
        pending.forEach((number, proposal) -> {
            if (proposal.term < term) {
                sendAgain(number);
            }
        });
    }

    /** Gives up what has waited too long; called every second. */
    public void abandonOverdue() {
        if (group.leader() != null) {
            ledAt = System.nanoTime();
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

    /** Refuses new writes for a reason, or takes them again: null. What is under way goes on. */
    public void refuse(@Nullable Throwable reason) {
        obstacle = reason;
    }

    /** Refuses all writes from now on, and answers what is under way. */
    public void failAll(Throwable reason) {
        refuse(reason);
        abandon();
    }

    /** Answers everything that is under way, and takes nothing more. */
    public void close() {
        closed = true;
        abandon();
    }

    /** Answers that the outcome of everything under way is unknown. */
    public void abandon() {
        pending.forEach((number, proposal) -> {
            if (pending.remove(number) != null) {
                proposal.answer.completeExceptionally(unknown());
            }
        });
    }

    @Override
    public void awaitAgreement(long blocks, Hash root) throws IOException {
        Throwable reason = obstacle;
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

    /** Shard 0 has the locks for the keys of all shards, because every member holds it. */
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
