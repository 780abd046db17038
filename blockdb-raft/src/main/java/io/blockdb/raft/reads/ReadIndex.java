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
 * Finds out how far this member must have applied the log before it answers a read. It writes nothing and trusts no
 * clock.
 *
 * <p>The leader tells its last committed entry, and a majority of the members confirm that they are still in its term.
 * All of them answer after the read has begun. Terms only grow, so no later leader had been elected by then, and every
 * acknowledged write is at or before that entry. The same feature of Ratis accepts earlier confirmations, so a leader
 * that was paused answers with old data.
 *
 * <p>Threading: any thread.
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
     * Asks as few members as possible. The future fails if the leader has changed, and has no time limit.
     *
     * @param own this member's state now
     * @param members all members, as the committed entry {@code own.configuration()} names them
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
                round.take(member, leads, own);
            } else if (leads || !leaderSuffices) {
                CompletableFuture<?> unused =
                        states.apply(member).whenComplete((state, failure) -> round.take(member, leads, state));
            }
        }
        return round.index;
    }

    private void take(RaftPeer member, boolean leads, @Nullable LogState state) {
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

    /** Counts a member. Returns the index once the leader and a majority have answered. */
    private synchronized long confirm(LogState state) {
        confirmations++;
        if (leadsSameMembers(state)) {
            committed = state.committed();
        }
        return confirmations >= majority ? committed : LogState.NO_LEADER;
    }
}
