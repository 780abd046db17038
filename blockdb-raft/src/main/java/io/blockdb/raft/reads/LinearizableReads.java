package io.blockdb.raft.reads;

import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.group.LogState;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.writes.Proposer;
import io.blockdb.service.Task;
import java.time.Duration;
import java.util.Collection;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Lets reads wait until this member has applied everything that was committed before them.
 *
 * <p>The usual way is a {@link ReadIndex}. While the leader or the members change, an empty proposal takes its place,
 * because a proposal waits for the next leader.
 *
 * <p>Threading: any thread.
 */
public final class LinearizableReads {

    private static final long IDLE_MILLIS = 10_000;
    private static final long SLOW_MILLIS = 10;
    private static final Executor SOON =
            CompletableFuture.delayedExecutor(SLOW_MILLIS, TimeUnit.MILLISECONDS, Runnable::run);

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Proposer proposer;
    private final long patienceMillis;
    private final ReadBatcher rounds = new ReadBatcher(() -> round().exceptionallyCompose(LinearizableReads::ofRead));

    /** Index of the last entry that was applied; -1 before the first one since the start. */
    private volatile long applied = -1;

    private final Queue<PendingRead> waiting = new ConcurrentLinkedQueue<>();

    /** The newest round that has asked other members. */
    private volatile @Nullable Round newest;

    private final AtomicBoolean watching = new AtomicBoolean();

    /** The members whose answers were enough for the last round. The others are asked only if these are slow. */
    private volatile Set<RaftPeerId> quickest = Set.of();

    private record PendingRead(long index, CompletableFuture<Void> reached) {}

    /** @param patience how long a read waits before it tries an empty proposal */
    public LinearizableReads(ReplicationGroup group, MemberChannels channels, Proposer proposer, Duration patience) {
        this.group = group;
        this.channels = channels;
        this.proposer = proposer;
        this.patienceMillis = patience.toMillis();
    }

    /** Completes once this member has applied everything that was committed anywhere before the call. */
    public CompletableFuture<Void> awaitCurrent() {
        return rounds.awaitCurrent();
    }

    /** As {@link ReadBatcher#lagMillis}. */
    public long lagMillis() {
        return rounds.lagMillis();
    }

    /** Keeps {@link #lagMillis} meaningful on a member that nobody reads from. Called every second. */
    public void tick() {
        if (rounds.lagMillis() > IDLE_MILLIS && group.leader() != null) {
            CompletableFuture<Void> unused = rounds.awaitCurrent();
        }
    }

    /** Readers see the log up to an index. */
    public void reached(long index) {
        applied = index;
        wake();
    }

    private void wake() {
        for (PendingRead each : waiting) {
            if (each.index() <= applied) {
                each.reached().complete(null);
            }
        }
        waiting.removeIf(each -> each.reached().isDone());
    }

    private CompletableFuture<Void> round() {
        RaftServer.Division division = group.division();
        // The first round is a proposal, because that also compares this member's ledger with the leader's.
        if (division == null || proposer.refuses() || rounds.lagMillis() == Long.MAX_VALUE) {
            return proposer.proposeNothing();
        }
        long committed = applied;
        RaftConfiguration members = division.getRaftConf();
        RaftPeerId leader = division.getInfo().getLeaderId();
        LogState own = LogState.of(division);
        Collection<RaftPeer> peers = members.getCurrentPeers();
        boolean settled = own.configuration() == members.getLogEntryIndex()
                && own.configuration() <= committed
                && members.getPreviousPeers().isEmpty();
        if (leader == null || !settled) {
            return proposer.proposeNothing();
        }
        Round round = new Round(leader);
        newest = round;
        CompletableFuture<?> unused =
                ReadIndex.ask(own, peers, leader, round::ask).whenComplete(round::found);
        scheduleTimeoutCheck();
        return round.reached.exceptionallyCompose(failure -> proposer.proposeNothing());
    }

    /** One question for the index that reads must wait for. */
    private final class Round {
        final CompletableFuture<Void> reached = new CompletableFuture<>();
        private final RaftPeerId leader;
        private final long begunAt = System.nanoTime();
        private final Set<RaftPeerId> first = quickest;
        private final Set<RaftPeerId> answered = ConcurrentHashMap.newKeySet();
        private final CompletableFuture<Void> slow = new CompletableFuture<>();
        private volatile boolean found;

        Round(RaftPeerId leader) {
            this.leader = leader;
        }

        CompletableFuture<LogState> ask(RaftPeer member) {
            RaftPeerId id = member.getId();
            CompletableFuture<LogState> answer = first.isEmpty() || first.contains(id) || id.equals(leader)
                    ? MemberService.logState(channels, member)
                    : slow.thenCompose(now -> MemberService.logState(channels, member));
            return answer.thenApply(state -> {
                answered.add(id);
                return state;
            });
        }

        void found(Long index, @Nullable Throwable failure) {
            found = true;
            if (failure != null) {
                reached.completeExceptionally(failure);
                return;
            }
            quickest = Set.copyOf(answered);
            waiting.add(new PendingRead(index, reached));
            wake();
        }

        void checkTimeout() {
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunAt);
            if (millis >= patienceMillis) {
                reached.completeExceptionally(new TimeoutException());
            } else if (millis >= SLOW_MILLIS && !found) {
                slow.complete(null);
            }
        }
    }

    /** One timer serves many rounds. A timer for each would wake another thread each time. */
    private void scheduleTimeoutCheck() {
        if (watching.compareAndSet(false, true)) {
            SOON.execute(() -> {
                watching.set(false);
                Round round = newest;
                if (round != null && !round.reached.isDone()) {
                    scheduleTimeoutCheck();
                    round.checkTimeout();
                }
            });
        }
    }

    /** The failure of an empty proposal speaks of a write, which the reader has not made. */
    private static CompletableFuture<Void> ofRead(Throwable failure) {
        return CompletableFuture.failedFuture(
                Task.cause(failure) instanceof OutcomeUnknownException late
                        ? new OutcomeUnknownException(
                                "the cluster did not confirm in time that this member is up to date", late)
                        : failure);
    }
}
