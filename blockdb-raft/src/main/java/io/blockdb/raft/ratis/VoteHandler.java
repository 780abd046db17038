package io.blockdb.raft.ratis;

import static io.blockdb.raft.ratis.Reflection.call;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Handles RequestVote messages, so that a quorum can elect a leader even while its members have different
 * configurations.
 */
final class VoteHandler {

    private VoteHandler() {}

    /**
     * Returns the response to a vote or pre-vote request. The caller must make a granted vote durable before it sends
     * the response.
     */
    static RequestVoteReplyProto answer(RaftServer.Division division, RequestVoteRequestProto request)
            throws IOException {
        RequestVoteReplyProto reply = request.getPreVote()
                ? preVote(division, request)
                : ((RaftServerProtocol) division).requestVote(request);
        synchronized (division) {
            if (reply.getServerReply().getSuccess() || !voteForUnknown(division, request)) {
                return reply;
            }
            return reply.toBuilder()
                    .setServerReply(reply.getServerReply().toBuilder().setSuccess(true))
                    .setTerm(division.getInfo().getCurrentTerm())
                    .build();
        }
    }

    /**
     * Ratis patch "pre-vote keeps the timer": handles a pre-vote without resetting the election timer. Ratis resets the
     * timer when it grants a pre-vote. A candidate that cannot win keeps requesting pre-votes, so the member that could
     * win would never time out and stand for election.
     */
    private static RequestVoteReplyProto preVote(RaftServer.Division division, RequestVoteRequestProto request)
            throws IOException {
        synchronized (division) {
            Object timer = electionTimer(division);
            if (timer == null) {
                return ((RaftServerProtocol) division).requestVote(request);
            }
            Object started = call(timer, "getLastRpcTime");
            RequestVoteReplyProto reply = ((RaftServerProtocol) division).requestVote(request);
            if (reply.getServerReply().getSuccess()) {
                Reflection.set(timer, "lastRpcTime", started);
            }
            return reply;
        }
    }

    /**
     * Ratis patch "vote for an unknown member": grants a vote to a candidate outside the voter's configuration, and
     * returns whether it did. Ratis rejects such a candidate. But the voter may have missed the candidate's addition,
     * and the candidate may be the only one with the newest entries. In Raft, only the term and the log decide a vote.
     *
     * <p>This method is stricter: the candidate's term and log must both be newer than the voter's. The voter therefore
     * has not voted in that term, and never votes for a removed member whose log is only a prefix of the voter's.
     */
    private static boolean voteForUnknown(RaftServer.Division division, RequestVoteRequestProto request)
            throws IOException {
        assert Thread.holdsLock(division) : "term and vote change under the lock of the division";
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        if (Divisions.lists(division.getRaftConf(), candidate)
                || division.getInfo().isLeader()
                || division.getInfo().getLifeCycleState() != LifeCycle.State.RUNNING) {
            return false;
        }
        Object state = call(division, "getState");
        if (!(call(state, "getLastEntry") instanceof TermIndex last)
                || last.compareTo(TermIndex.valueOf(request.getCandidateLastEntry())) >= 0) {
            return false;
        }
        if (request.getPreVote()) {
            return !hearsLeader(division);
        }
        long term = request.getCandidateTerm();
        if (term <= division.getInfo().getCurrentTerm()) {
            return false;
        }
        // Take the same steps as Ratis does for a known candidate.
        call(division, "changeToFollower", term, true, false, "candidate:" + candidate, new AtomicBoolean());
        call(state, "grantVote", candidate);
        call(state, "persistMetadata");
        return true;
    }

    private static boolean hearsLeader(RaftServer.Division division) throws IOException {
        Object timer = electionTimer(division);
        return timer != null
                && division.getInfo().getLeaderId() != null
                && (boolean) call(timer, "isCurrentLeaderValid");
    }

    /**
     * Returns Ratis's {@code FollowerState}, which holds the election timer, or null unless this member is a follower.
     */
    private static @Nullable Object electionTimer(RaftServer.Division division) throws IOException {
        return ((Optional<?>) call(call(division, "getRole"), "getFollowerState")).orElse(null);
    }
}
