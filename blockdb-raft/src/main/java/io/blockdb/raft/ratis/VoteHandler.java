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

/** Answers candidates, so that a majority elects a leader also while its members know different lists of members. */
final class VoteHandler {

    private VoteHandler() {}

    /** The caller makes a vote durable before it sends the answer. */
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
     * Change "pre-vote keeps the timer": Ratis restarts the election timer when it grants a pre-vote. A candidate that
     * cannot win asks again and again, so the member that could win would never become a candidate.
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
     * Change "vote for an unknown member": Ratis refuses a candidate that is not in the voter's list. But the voter may
     * have missed that it was added, and no other candidate may have its entries. In Raft, only term and log decide
     * about a vote.
     *
     * <p>This is stricter: both must be newer than the voter's. So the voter has not voted in that term, and a member
     * of whose removal it knows gets no vote.
     */
    private static boolean voteForUnknown(RaftServer.Division division, RequestVoteRequestProto request)
            throws IOException {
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
        // The same steps as for a known candidate.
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

    /** Null unless the member is a follower. */
    private static @Nullable Object electionTimer(RaftServer.Division division) throws IOException {
        return ((Optional<?>) call(call(division, "getRole"), "getFollowerState")).orElse(null);
    }
}
