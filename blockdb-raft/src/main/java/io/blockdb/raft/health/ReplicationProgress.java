package io.blockdb.raft.health;

import io.blockdb.db.Engine;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.QuorumReplies;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.group.LogState;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.AppliedPoint;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;

/**
 * Detects that this member does not keep up with its leader, whatever the cause. It requests the leader's last log
 * index, and measures how long this member takes to apply the log that far. The request bypasses Ratis, so it works
 * even if Ratis is stuck.
 *
 * <p>Threading: only one thread at a time may call {@link #check}. The other methods are thread-safe.
 */
final class ReplicationProgress {
    /** How long this member may take to reach the leader's log index before it is reported as behind or stalled. */
    private static final long BEHIND_MILLIS = 5_000;

    /**
     * How long waiting for an LSM flush or compaction still counts as progress, because restarting Raft would not help.
     * After this time, the member counts as stalled.
     */
    private static final long BUSY_MILLIS_MAX = 60_000;

    private static final long RPC_TIMEOUT_MILLIS = 2_000;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Supplier<Engine> engine;
    private final Supplier<@Nullable AppliedPoint> applied;

    private List<CompletableFuture<LogState>> pendingPolls = List.of();

    /** The leader's log state that this member has yet to reach; null if this member is not behind. */
    private @Nullable LogState target;

    private long behindSince;
    private long advancedAt;
    private long electedAt;
    private long appliedIndex = -1;
    private long blocks;
    private boolean unready;

    private volatile long stalledMillis;
    private volatile long unreadyMillis;
    private volatile boolean lacksCommitted;
    private volatile String problem = "";

    ReplicationProgress(
            ReplicationGroup group,
            MemberChannels channels,
            Supplier<Engine> engine,
            Supplier<@Nullable AppliedPoint> applied) {
        this.group = group;
        this.channels = channels;
        this.engine = engine;
        this.applied = applied;
    }

    /** Returns why this member is not up to date, or an empty string if it is up to date or there is no leader. */
    String problem() {
        return problem;
    }

    /**
     * Returns how many milliseconds this member has made no progress while it was behind, or while it was elected but
     * not yet ready to lead.
     */
    long stalledMillis() {
        return Math.max(stalledMillis, unreadyMillis);
    }

    /** Returns whether this member has been behind without any progress for more than five seconds. */
    boolean isStalled() {
        return stalledMillis > BEHIND_MILLIS;
    }

    /**
     * Returns whether this member has not yet applied the commit index that the leader reported about a second earlier.
     */
    boolean lacksCommitted() {
        return lacksCommitted;
    }

    /** Evaluates the last poll of the leader, and starts the next one without blocking. Called once a second. */
    void check() {
        long now = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        noteAdvance(now);
        noteElection(now);
        if (target != null && hasReached(target)) {
            target = null;
        }
        if (pendingPolls.stream().allMatch(CompletableFuture::isDone)) {
            setTarget(leaderState(), now);
            pendingPolls = pollLeader();
        }
        long behind = target == null ? 0 : now - behindSince;
        long stalled = Math.min(behind, now - advancedAt);
        stalledMillis = stalled;
        if (isStalled()) {
            problem = "it has made no progress for " + stalled / 1000 + " seconds, although the cluster has a leader."
                    + " Check its network and its disk";
        } else {
            problem = behind > BEHIND_MILLIS ? "it is catching up, and " + behind / 1000 + " seconds behind" : "";
        }
    }

    private void noteAdvance(long now) {
        AppliedPoint point = applied.get();
        long indexNow = point == null ? -1 : point.index();
        long blocksNow = BlockTransfer.blocks(engine.get());
        long waited = engine.get().indexWaitMillis();
        if (indexNow > appliedIndex || blocksNow > blocks || (waited >= 0 && waited < BUSY_MILLIS_MAX)) {
            advancedAt = now;
        }
        appliedIndex = indexNow;
        blocks = blocksNow;
    }

    /**
     * Measures how long this member has been the elected leader without becoming ready. This needs its own measurement,
     * because until a new leader has applied its first entry, there is no leader's log state to compare with.
     */
    private void noteElection(long now) {
        if (!unready) {
            electedAt = now;
        }
        unready = group.isElected() && !group.leads();
        unreadyMillis = unready ? Math.min(now - electedAt, now - advancedAt) : 0;
    }

    private boolean hasReached(LogState leader) {
        return appliedIndex >= leader.last() && group.leader() != null;
    }

    private void setTarget(@Nullable LogState leader, long now) {
        lacksCommitted = leader != null && leader.committed() > appliedIndex;
        if (leader == null || hasReached(leader)) {
            target = null;
        } else if (target == null) {
            target = leader;
            behindSince = now;
        } else if (target.term() != leader.term()) {
            target = leader; // A new leader may have truncated the old target.
        }
    }

    private @Nullable LogState leaderState() {
        return pendingPolls.stream()
                .filter(QuorumReplies::arrived)
                .map(CompletableFuture::join)
                .filter(state -> state.committed() != LogState.NO_LEADER)
                .findAny()
                .orElse(null);
    }

    /**
     * Requests the leader's log state. A member that is behind or has no leader queries all voters, because it may have
     * missed a leader change.
     */
    private List<CompletableFuture<LogState>> pollLeader() {
        RaftPeer leader = group.leader();
        if (group.leads()) {
            return List.of(CompletableFuture.completedFuture(LogState.of(group.division())));
        }
        return (leader == null || target != null ? group.others() : List.of(leader))
                .stream()
                        .map(peer -> MemberService.logEnd(channels.to(peer), RPC_TIMEOUT_MILLIS))
                        .toList();
    }
}
