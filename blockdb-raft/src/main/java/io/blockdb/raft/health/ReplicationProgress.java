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
 * Notices that this member does not follow its leader, whatever the cause is. It asks the leader where the log ends,
 * and measures how long this member needs to apply it that far. The question does not go through Ratis, so it also
 * works if Ratis is stuck.
 *
 * <p>Threading: {@link #check} in one thread; the other methods in any.
 */
final class ReplicationProgress {
    /** A member that needs longer to reach the leader is reported. */
    private static final long BEHIND_MILLIS = 5_000;

    /**
     * A member that waits for its own index is busy, and a restart of Raft would not help. After this time it hangs.
     */
    private static final long BUSY_MILLIS_MAX = 60_000;

    private static final long ANSWER_MILLIS = 2_000;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Supplier<Engine> engine;
    private final Supplier<@Nullable AppliedPoint> applied;

    private List<CompletableFuture<LogState>> asked = List.of();

    /** The leader's state that this member has not reached yet; null if it is not behind. */
    private @Nullable LogState target;

    private long behindSince;
    private long advancedAt;
    private long electedAt;
    private long index = -1;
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

    /** Why this member is not up to date; empty if it is, or if nobody leads. */
    String problem() {
        return problem;
    }

    /** How long this member has got no further while it was behind, or elected and not yet able to lead. */
    long stalledMillis() {
        return Math.max(stalledMillis, unreadyMillis);
    }

    /** Whether this member has been behind for too long without getting any further. */
    boolean isStalled() {
        return stalledMillis > BEHIND_MILLIS;
    }

    /** Whether the cluster has committed entries that this member has not applied a second later. */
    boolean lacksCommitted() {
        return lacksCommitted;
    }

    /** Called once a second. Returns at once. */
    void check() {
        long now = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        noteAdvance(now);
        noteElection(now);
        if (target != null && hasReached(target)) {
            target = null;
        }
        if (asked.stream().allMatch(CompletableFuture::isDone)) {
            setTarget(leaderState(), now);
            asked = ask();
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
        if (indexNow > index || blocksNow > blocks || (waited >= 0 && waited < BUSY_MILLIS_MAX)) {
            advancedAt = now;
        }
        index = indexNow;
        blocks = blocksNow;
    }

    /** Until a new leader has applied its first entry, nobody has a leader to compare with. */
    private void noteElection(long now) {
        if (!unready) {
            electedAt = now;
        }
        unready = group.isElected() && !group.leads();
        unreadyMillis = unready ? Math.min(now - electedAt, now - advancedAt) : 0;
    }

    private boolean hasReached(LogState leader) {
        return index >= leader.last() && group.leader() != null;
    }

    private void setTarget(@Nullable LogState leader, long now) {
        lacksCommitted = leader != null && leader.committed() > index;
        if (leader == null || hasReached(leader)) {
            target = null;
        } else if (target == null) {
            target = leader;
            behindSince = now;
        } else if (target.term() != leader.term()) {
            target = leader; // The new leader may have dropped the end of the log.
        }
    }

    private @Nullable LogState leaderState() {
        return asked.stream()
                .filter(QuorumReplies::arrived)
                .map(CompletableFuture::join)
                .filter(state -> state.committed() != LogState.NO_LEADER)
                .findAny()
                .orElse(null);
    }

    /** Asks the leader. A member that is behind asks all, because it may not have heard of a new leader. */
    private List<CompletableFuture<LogState>> ask() {
        RaftPeer leader = group.leader();
        if (group.leads()) {
            return List.of(CompletableFuture.completedFuture(LogState.of(group.division())));
        }
        return (leader == null || target != null ? group.others() : List.of(leader))
                .stream()
                        .map(peer -> MemberService.logEnd(channels.to(peer), ANSWER_MILLIS))
                        .toList();
    }
}
