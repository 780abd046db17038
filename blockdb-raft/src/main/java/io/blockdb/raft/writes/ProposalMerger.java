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
 * Merges the proposals of several members into one round of Raft, on the leader. A round costs as much as many writes.
 *
 * <p>A proposal waits while a round is under way. Then it waits for the busy members of that round, at most as long as
 * the round took. Otherwise the members would take turns, and never all meet. A member is busy if it has several
 * writers, and came back within that time before. A member that writes alone never waits.
 *
 * <p>Only speed depends on these times. Each proposal goes to the log once, and its proposer gets the log's answer.
 *
 * <p>Threading: any thread. No lock is held while a proposal is appended.
 */
public final class ProposalMerger {
    /** A round that takes longer holds up no other. It may never end, because the lead may be lost. */
    static final long ROUND_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

    /** The Raft log of this member. */
    @FunctionalInterface
    public interface Log {
        /** @param followers the ids in Raft of the members that wait for the commit */
        SubmitOutcome append(List<String> followers, byte[] proposal);
    }

    /** Runs a task after some time, in a thread that may wait. */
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

    // This object's lock guards the rest.
    private final List<Submission> waiting = new ArrayList<>();

    /** The proposers of recent rounds, and until when each must come back to count as busy. */
    private final Map<Long, Long> dueBack = new HashMap<>();

    /** The busy proposers of the last round that have not come back yet. */
    private final List<Long> expected = new ArrayList<>();

    /** The proposals of the round that is under way. */
    private List<ProposalHeader> round = List.of();

    private long begunAt;

    /** When the next round begins at the latest. */
    private long deadline;

    /** When the timer will call, the earliest time first. */
    private final Deque<Long> wakeAt = new ArrayDeque<>();

    public ProposalMerger(Log log, Timer timer, LongSupplier nanoTime) {
        this.log = log;
        this.timer = timer;
        this.nanoTime = nanoTime;
    }

    /**
     * Appends a proposal now or soon. If the future fails, the proposal may be in the log.
     *
     * @param follower the id in Raft of the member that has sent it; null for this member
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
        CompletableFuture<SubmitOutcome> answer = new CompletableFuture<>();
        synchronized (this) {
            Long proposer = header.proposer();
            Long due = dueBack.remove(proposer);
            expected.remove(proposer);
            boolean busy = due != null && nanoTime.getAsLong() - due < 0 && ProposalHeader.hasSeveralBatches(proposal);
            waiting.add(new Submission(follower, proposal, header, busy, answer));
        }
        appendDue();
        return answer;
    }

    /** This member has applied a proposal, or never will. Does not wait. */
    public synchronized void ended(long proposer, long number) {
        if (round.isEmpty()
                || round.get(0).proposer() != proposer
                || round.get(0).number() != number) {
            return;
        }
        long now = nanoTime.getAsLong();
        deadline = now + Math.min(now - begunAt, GroupLinger.NANOS_MAX);
        round.forEach(header -> dueBack.replace(header.proposer(), deadline));
        round = List.of();
        if (!waiting.isEmpty()) {
            wake(expected.isEmpty() ? now : deadline, now);
        }
    }

    /** Has the timer call at a time, unless it calls sooner anyway. */
    private void wake(long time, long now) {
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

    /** Takes the proposals of the next round, if it is due. */
    private synchronized List<Submission> beginRound() {
        long now = nanoTime.getAsLong();
        if (waiting.isEmpty()) {
            return List.of();
        }
        if (!(round.isEmpty() && expected.isEmpty()) && now - deadline < 0) {
            wake(deadline, now);
            return List.of();
        }
        List<Submission> taken = List.copyOf(waiting);
        waiting.clear();
        expected.clear();
        dueBack.values().removeIf(due -> now - due >= 0);
        begunAt = now;
        deadline = now + ROUND_NANOS_MAX;
        round = new ArrayList<>();
        for (Submission each : taken) {
            round.add(each.header);
            dueBack.put(each.header.proposer(), deadline);
            if (each.busy) {
                expected.add(each.header.proposer());
            }
        }
        return taken;
    }

    /**
     * Appends the next round in as few entries as the limits of a block allow. Proposals for different terms stay
     * apart.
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
            append(due.subList(from, to));
        }
    }

    private void append(List<Submission> sources) {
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
