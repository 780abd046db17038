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
 * Provides a read barrier: it delays a read until this member has applied everything that was committed before the read
 * began.
 *
 * <p>It normally uses Raft's {@link ReadIndex} protocol. During an election or a membership change, it commits an empty
 * proposal instead, because a proposal waits for the next leader.
 *
 * <p>Threading: thread-safe.
 */
public final class LinearizableReads {

    private static final long IDLE_MILLIS = 10_000;
    private static final long SLOW_MILLIS = 10;
    private static final Executor SOON =
            CompletableFuture.delayedExecutor(SLOW_MILLIS, TimeUnit.MILLISECONDS, Runnable::run);

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Proposer proposer;
    private final long timeoutMillis;
    private final ReadBatcher rounds =
            new ReadBatcher(() -> round().exceptionallyCompose(LinearizableReads::asReadFailure));

    /** The log index of the last applied entry, or -1 if none has been applied since startup. */
    private volatile long applied = -1;

    private final Queue<PendingRead> waiting = new ConcurrentLinkedQueue<>();

    /** The most recent ReadIndex round, or null if there has been none. */
    private volatile @Nullable Round newest;

    private final AtomicBoolean timerScheduled = new AtomicBoolean();

    /**
     * The members whose responses completed the last ReadIndex round. Other followers are queried only if these members
     * are slow.
     */
    private volatile Set<RaftPeerId> quickest = Set.of();

    private record PendingRead(long index, CompletableFuture<Void> reached) {}

    /**
     * Creates the read barrier of one replica.
     *
     * @param timeout how long a ReadIndex round may take before it falls back to an empty proposal
     */
    public LinearizableReads(ReplicationGroup group, MemberChannels channels, Proposer proposer, Duration timeout) {
        this.group = group;
        this.channels = channels;
        this.proposer = proposer;
        this.timeoutMillis = timeout.toMillis();
    }

    /** Returns a future that completes once this member has applied everything that was committed before the call. */
    public CompletableFuture<Void> awaitCurrent() {
        return rounds.awaitCurrent();
    }

    /**
     * Returns an upper bound on this member's staleness: the time since the last successful read barrier began, or
     * {@link Long#MAX_VALUE} if there has been none.
     */
    public long lagMillis() {
        return rounds.lagMillis();
    }

    /**
     * Runs a read barrier if none has succeeded for 10 seconds, so that {@link #lagMillis} stays meaningful on an idle
     * member. Called once a second.
     */
    public void tick() {
        if (rounds.lagMillis() > IDLE_MILLIS && group.leader() != null) {
            CompletableFuture<Void> unused = rounds.awaitCurrent();
        }
    }

    /** Reports that the log has been applied up to and including an index, and releases the reads that wait for it. */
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
        // The first round always commits an empty proposal, because applying a proposal also compares this member's
        // ledger with the leader's.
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

    /**
     * One round of the ReadIndex protocol: obtains the leader's commit index, and waits until this member has applied
     * it.
     */
    private final class Round {
        final CompletableFuture<Void> reached = new CompletableFuture<>();
        private final RaftPeerId leader;
        private final long begunAt = System.nanoTime();
        private final Set<RaftPeerId> first = quickest;
        private final Set<RaftPeerId> responded = ConcurrentHashMap.newKeySet();
        private final CompletableFuture<Void> slow = new CompletableFuture<>();
        private volatile boolean found;

        Round(RaftPeerId leader) {
            this.leader = leader;
        }

        CompletableFuture<LogState> ask(RaftPeer member) {
            RaftPeerId id = member.getId();
            CompletableFuture<LogState> response = first.isEmpty() || first.contains(id) || id.equals(leader)
                    ? MemberService.logState(channels, member)
                    : slow.thenCompose(now -> MemberService.logState(channels, member));
            return response.thenApply(state -> {
                responded.add(id);
                return state;
            });
        }

        void found(Long index, @Nullable Throwable failure) {
            found = true;
            if (failure != null) {
                reached.completeExceptionally(failure);
                return;
            }
            quickest = Set.copyOf(responded);
            waiting.add(new PendingRead(index, reached));
            wake();
        }

        void checkTimeout() {
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunAt);
            if (millis >= timeoutMillis) {
                reached.completeExceptionally(new TimeoutException());
            } else if (millis >= SLOW_MILLIS && !found) {
                slow.complete(null);
            }
        }
    }

    /**
     * Schedules a periodic timeout check of the newest round. Rounds share this timer, because a timer for each round
     * would wake another thread for every read.
     */
    private void scheduleTimeoutCheck() {
        if (timerScheduled.compareAndSet(false, true)) {
            SOON.execute(() -> {
                timerScheduled.set(false);
                Round round = newest;
                if (round != null && !round.reached.isDone()) {
                    scheduleTimeoutCheck();
                    round.checkTimeout();
                }
            });
        }
    }

    /** Rewords the unknown outcome of an empty proposal for a reader, since the original message refers to a write. */
    private static CompletableFuture<Void> asReadFailure(Throwable failure) {
        return CompletableFuture.failedFuture(
                Task.cause(failure) instanceof OutcomeUnknownException late
                        ? new OutcomeUnknownException(
                                "the cluster did not confirm in time that this member is up to date", late)
                        : failure);
    }
}
