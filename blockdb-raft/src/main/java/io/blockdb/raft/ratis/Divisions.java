package io.blockdb.raft.ratis;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;

/** Calls that Ratis keeps to itself. A division is a server's part of one group. */
public final class Divisions {
    private Divisions() {}

    /** Change "direct proposal": the server would hand the request to another thread and wait for it. */
    public static CompletableFuture<RaftClientReply> submit(RaftServer.Division division, RaftClientRequest request)
            throws IOException {
        return ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(request);
    }

    /** Change "new connections": Ratis does not test its connections, so it would wait until the kernel gives up. */
    public static void reconnect(RaftServer server, RaftPeerId member) {
        server.getServerRpc().handleException(member, new IOException("the connection may be dead"), true);
    }

    /**
     * Change "vote of a new member": Ratis lets a new member vote only after a leader has told it that it was added. If
     * the leader is lost before, the next election may need that vote. A candidate asks only members, so its request
     * says the same.
     */
    static void startVoting(RaftServer.Division division) {
        synchronized (division) { // Ratis holds this lock when a leader's message ends the start.
            try {
                if (division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING) {
                    Reflection.call(division, "startAsPeer", RaftPeerRole.FOLLOWER);
                }
            } catch (IOException e) {
                throw new IllegalStateException("Ratis did not let this new member vote", e);
            }
        }
    }

    /** Tells Ratis of a list of members in its log. The caller holds the lock of the division. */
    static void adoptMembers(RaftServer.Division division, LogEntryProto entry) throws IOException {
        Reflection.call(Reflection.call(division, "getState"), "setRaftConf", entry);
    }

    /** Whether a server is a member. During a change, only the new list counts. */
    static boolean lists(RaftConfiguration members, RaftPeerId server) {
        return members.getCurrentPeers().stream()
                .anyMatch(member -> member.getId().equals(server));
    }

    /** The members, if this one leads, has committed an entry of its term, and has no change under way. */
    public static Collection<RaftPeer> committedMembers(RaftServer.Division division) throws IOException {
        synchronized (division) {
            if (!division.getInfo().isLeaderReady()) {
                throw new IOException("the member that was asked does not lead the cluster yet");
            }
            RaftConfiguration members = division.getRaftConf();
            if (!members.getPreviousPeers().isEmpty()
                    || members.getLogEntryIndex() > division.getRaftLog().getLastCommittedIndex()
                    || (boolean) Reflection.call(leaderState(division), "inStagingState")) {
                throw new IOException("another change of the members is under way");
            }
            return members.getCurrentPeers();
        }
    }

    /**
     * Change "list with the same ids": Ratis compares only the ids of two lists. It would skip a change of anything
     * else, and would not notice that another leader has made one. Returns when the change has ended.
     *
     * @param expected whether the {@link #committedMembers} are still those from which the request was made
     */
    public static RaftClientReply changeMembers(
            RaftServer.Division division, Predicate<Collection<RaftPeer>> expected, SetConfigurationRequest request)
            throws IOException {
        List<RaftPeer> next = request.getArguments().getServersInNewConf();
        Object pending;
        synchronized (division) {
            if (!expected.test(committedMembers(division))) {
                throw new IOException("the members have changed meanwhile");
            }
            if (Set.copyOf(next).equals(Set.copyOf(division.getRaftConf().getCurrentPeers()))) {
                pending = Reflection.call(
                        Reflection.call(leaderState(division), "startSetConfiguration", request, next), "getFuture");
            } else {
                pending = Reflection.call(division, "setConfigurationAsync", request);
            }
        }
        return (RaftClientReply) IOUtils.getFromFuture((CompletableFuture<?>) pending, () -> "a change of the members");
    }

    private static Object leaderState(RaftServer.Division leader) throws IOException {
        return Reflection.call(Reflection.call(leader, "getRole"), "getLeaderStateNonNull");
    }

    /**
     * Change "end of a failed handover": Ratis keeps one that fails at once, and refuses all writes until the next
     * election.
     */
    public static void endTransfer(RaftServer.Division division) throws IOException {
        Reflection.call(division, "onGroupLeaderElected");
    }

    /** Change "early election": makes a follower a candidate now, with the request by which a leader hands over. */
    public static void campaign(RaftServer.Division division, RaftPeerId formerLeader) throws IOException {
        division.getRaftServer().startLeaderElection(electionRequest(division, formerLeader, division.getId()));
    }

    /**
     * Change "nomination": asks a follower to become a candidate now. The handover of Ratis would wait for the leader's
     * own disk. Returns false if the follower refuses, as it does while it lacks entries.
     */
    public static boolean nominate(RaftServer.Division division, RaftPeerId follower) throws IOException {
        return division.getRaftServer()
                .getServerRpc()
                .startLeaderElection(electionRequest(division, division.getId(), follower))
                .getServerReply()
                .getSuccess();
    }

    private static StartLeaderElectionRequestProto electionRequest(
            RaftServer.Division division, RaftPeerId formerLeader, RaftPeerId candidate) {
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        return StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(formerLeader.toByteString())
                        .setReplyId(candidate.toByteString())
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                                division.getMemberId().getGroupId())))
                .setLeaderLastEntry(last == null ? TermIndexProto.getDefaultInstance() : last.toProto())
                .build();
    }
}
