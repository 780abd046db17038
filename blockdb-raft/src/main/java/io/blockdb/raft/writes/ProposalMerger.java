package io.blockdb.raft.writes;

import io.blockdb.base.ByteReader;
import io.blockdb.db.Replication;
import io.blockdb.raft.group.MemberService.SubmitOutcome;
import io.blockdb.raft.log.MergedProposal;
import io.blockdb.raft.log.ProposalHeader;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Merges the proposals of several members into one Raft log entry, on the leader. A Raft round costs as much CPU time
 * as many writes.
 *
 * <p>A proposal that fills less than a block waits while a round is in flight. It then waits for the next proposals of
 * that round's <i>busy</i> members, for at most the round's duration or {@link GroupLinger#NANOS_MAX}, whichever is
 * shorter. Otherwise the members would alternate, and never all share a round. A member is busy if its proposal has
 * several batches and arrived within that time after its previous round. A member never waits if no other member
 * writes.
 *
 * <p>These delays affect only performance. Each proposal is submitted to the log once, and its proposer gets the result
 * of that submission.
 *
 * <p>Threading: thread-safe. No lock is held while appending to the log.
 */
public final class ProposalMerger {
    /**
     * How long a round in flight may delay the next one. The limit is needed because a round never ends if leadership
     * is lost.
     */
    static final long ROUND_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

    /** Appends entries to this member's Raft log. */
    @FunctionalInterface
    public interface Log {
        /**
         * Submits one entry to Raft, without waiting for its commit.
         *
         * @param followers the Raft ids of the followers whose proposals the entry contains, and which wait for its
         *     commit
         */
        SubmitOutcome append(List<String> followers, byte[] proposal);
    }

    /** Runs a task after a delay, in a thread that may block. */
    @FunctionalInterface
    public interface Timer {
        void schedule(long nanos, Runnable task);
    }

    private record Submission(
            @Nullable String follower,
            byte[] proposal,
            ProposalHeader header,
            boolean busy,
            CompletableFuture<SubmitOutcome> answer) {}

    private final Log log;
    private final Timer timer;
    private final LongSupplier nanoTime;

    // The following fields are guarded by this object's monitor.
    private final List<Submission> waiting = new ArrayList<>();

    /**
     * For each proposer of a recent Raft round, the deadline for its next proposal. Only a proposer that meets the
     * deadline can count as busy, so that later rounds wait for it.
     */
    private final Map<Long, Long> returnDeadlines = new HashMap<>();

    /**
     * The proposers for whose next proposal the next round still waits. They were in the last round, and had submitted
     * promptly and with several batches.
     */
    private final List<Long> expected = new ArrayList<>();

    /** The headers of the proposals in the round in flight, or empty if there is none. */
    private List<ProposalHeader> round = List.of();

    private long begunAt;

    /** The latest time at which the next round begins, on the {@link #nanoTime} clock. */
    private long deadline;

    /** The times of the scheduled timer callbacks, earliest first. */
    private final Deque<Long> wakeAt = new ArrayDeque<>();

    public ProposalMerger(Log log, Timer timer, LongSupplier nanoTime) {
        this.log = log;
        this.timer = timer;
        this.nanoTime = nanoTime;
    }

    /**
     * Appends a proposal to the Raft log, at once or merged with others after a short delay. If the future fails, the
     * proposal may still be in the log.
     *
     * @param follower the Raft id of the member that sent the proposal, or null for this member
     */
    public CompletableFuture<SubmitOutcome> submit(@Nullable String follower, byte[] proposal) {
        if (ProposalHeader.share(proposal) >= Replication.WHOLE_BLOCK) {
            return CompletableFuture.completedFuture(
                    log.append(follower == null ? List.of() : List.of(follower), proposal));
        }
        ProposalHeader header;
        try {
            header = ProposalHeader.read(new ByteReader("proposal", 0, proposal, 0, proposal.length));
        } catch (IOException unreadable) {
            return CompletableFuture.completedFuture(SubmitOutcome.NOT_APPENDED);
        }
        CompletableFuture<SubmitOutcome> result = new CompletableFuture<>();
        synchronized (this) {
            Long proposer = header.proposer();
            Long due = returnDeadlines.remove(proposer);
            expected.remove(proposer);
            boolean busy = due != null && nanoTime.getAsLong() - due < 0 && ProposalHeader.hasSeveralBatches(proposal);
            waiting.add(new Submission(follower, proposal, header, busy, result));
        }
        appendDue();
        return result;
    }

    /**
     * Reports that this member has applied a proposal, or never will. If that proposal is the first of the round in
     * flight, the round ends. Does not block.
     */
    public synchronized void ended(long proposer, long number) {
        if (round.isEmpty()
                || round.get(0).proposer() != proposer
                || round.get(0).number() != number) {
            return;
        }
        long now = nanoTime.getAsLong();
        deadline = now + Math.min(now - begunAt, GroupLinger.NANOS_MAX);
        round.forEach(header -> returnDeadlines.replace(header.proposer(), deadline));
        round = List.of();
        if (!waiting.isEmpty()) {
            scheduleWakeUp(expected.isEmpty() ? now : deadline, now);
        }
    }

    /** Schedules a call of {@link #appendDue} at a time, unless one is already scheduled no later. */
    private void scheduleWakeUp(long time, long now) {
        if (wakeAt.isEmpty() || time - wakeAt.getFirst() < 0) {
            wakeAt.addFirst(time);
            timer.schedule(time - now, () -> {
                synchronized (this) {
                    wakeAt.remove(time);
                }
                appendDue();
            });
        }
    }

    /** Begins the next round if it is due, and returns its proposals. Otherwise returns an empty list. */
    private synchronized List<Submission> beginRound() {
        long now = nanoTime.getAsLong();
        if (waiting.isEmpty()) {
            return List.of();
        }
        if (!(round.isEmpty() && expected.isEmpty()) && now - deadline < 0) {
            scheduleWakeUp(deadline, now);
            return List.of();
        }
        List<Submission> taken = List.copyOf(waiting);
        waiting.clear();
        expected.clear();
        returnDeadlines.values().removeIf(due -> now - due >= 0);
        begunAt = now;
        deadline = now + ROUND_NANOS_MAX;
        round = new ArrayList<>();
        for (Submission each : taken) {
            round.add(each.header);
            returnDeadlines.put(each.header.proposer(), deadline);
            if (each.busy) {
                expected.add(each.header.proposer());
            }
        }
        return taken;
    }

    /**
     * Appends the proposals of the next round, if it is due, in as few entries as the block limits allow. Proposals of
     * different terms are never merged.
     */
    private void appendDue() {
        List<Submission> due = beginRound();
        for (int from = 0, to = 0; from < due.size(); from = to) {
            long term = due.get(from).header.term();
            for (int filled = 0; to < due.size(); to++) {
                filled += ProposalHeader.share(due.get(to).proposal);
                if (filled > Replication.WHOLE_BLOCK || due.get(to).header.term() != term) {
                    break;
                }
            }
            assert to > from : "a proposal that may be merged fits into a block by itself";
            append(due.subList(from, to));
        }
    }

    private void append(List<Submission> sources) {
        assert sources.stream()
                                .mapToInt(each -> ProposalHeader.share(each.proposal))
                                .sum()
                        <= Replication.WHOLE_BLOCK
                : "a merged entry fits into one block";
        ProposalHeader first = sources.get(0).header;
        List<String> followers = new ArrayList<>();
        List<byte[]> proposals = new ArrayList<>();
        for (Submission source : sources) {
            proposals.add(source.proposal);
            if (source.follower != null) {
                followers.add(source.follower);
            }
        }
        try {
            SubmitOutcome outcome = log.append(
                    followers,
                    proposals.size() == 1 ? proposals.get(0) : MergedProposal.merge(first.term(), proposals));
            if (outcome != SubmitOutcome.UNKNOWN) {
                ended(first.proposer(), first.number());
            }
            sources.forEach(source -> source.answer.complete(outcome));
        } catch (IOException | RuntimeException | Error e) {
            sources.forEach(source -> source.answer.completeExceptionally(e));
        }
    }
}
