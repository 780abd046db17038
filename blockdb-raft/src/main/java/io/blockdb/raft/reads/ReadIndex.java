package io.blockdb.raft.reads;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.raft.group.LogState;
import java.io.IOException;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;

/**
 * Raft's ReadIndex protocol: determines the log index that this member must have applied before it serves a
 * linearizable read. It appends nothing to the log, and relies on no clock.
 *
 * <p>The leader reports its commit index, and a majority of the members confirm that they are still in its term. All of
 * them respond after the read has begun. Terms only increase, so no later leader had been elected by then, and every
 * acknowledged write is at or before that index. Ratis's own implementation accepts earlier confirmations, so that a
 * leader that was paused can serve stale data.
 *
 * <p>Threading: thread-safe.
 */
final class ReadIndex {

    private final int majority;
    private final CompletableFuture<Long> index = new CompletableFuture<>();
    private final LogState own;

    @GuardedBy("this")
    private int confirmations;

    @GuardedBy("this")
    private long committed = LogState.NO_LEADER;

    private ReadIndex(LogState own, int members) {
        this.own = own;
        this.majority = members / 2 + 1;
    }

    /**
     * Starts a round, and returns a future of the read index. If the leader and this follower form a majority, only the
     * leader is queried. The future fails if the leader or the membership has changed, and has no timeout.
     *
     * @param own this member's current state
     * @param members all members, according to the committed configuration entry {@code own.configuration()}
     * @param states requests the state of another member
     */
    static CompletableFuture<Long> ask(
            LogState own,
            Collection<RaftPeer> members,
            RaftPeerId leader,
            Function<RaftPeer, CompletableFuture<LogState>> states) {
        ReadIndex round = new ReadIndex(own, members.size());
        boolean leaderSuffices = round.majority <= 2 && !own.peerId().equals(leader.toString());
        for (RaftPeer member : members) {
            boolean leads = member.getId().equals(leader);
            if (own.isOf(member, own.term())) {
                round.onResponse(member, leads, own);
            } else if (leads || !leaderSuffices) {
                CompletableFuture<?> unused =
                        states.apply(member).whenComplete((state, failure) -> round.onResponse(member, leads, state));
            }
        }
        return round.index;
    }

    private void onResponse(RaftPeer member, boolean leads, @Nullable LogState state) {
        if (state == null || !state.isOf(member, own.term()) || (leads && !leadsSameMembers(state))) {
            if (leads) {
                index.completeExceptionally(new IOException("the leader or the members have changed"));
            }
            return;
        }
        long known = confirm(state);
        if (known != LogState.NO_LEADER) {
            index.complete(known);
        }
    }

    private boolean leadsSameMembers(LogState state) {
        return state.committed() != LogState.NO_LEADER && state.configuration() == own.configuration();
    }

    /**
     * Counts one member's confirmation of the term. Returns the read index once a majority and the leader have
     * responded, and {@link LogState#NO_LEADER} until then.
     */
    private synchronized long confirm(LogState state) {
        confirmations++;
        if (leadsSameMembers(state)) {
            committed = state.committed();
        }
        return confirmations >= majority ? committed : LogState.NO_LEADER;
    }
}
