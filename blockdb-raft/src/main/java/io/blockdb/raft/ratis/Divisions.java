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

/**
 * Operations on a division that Ratis does not expose. A division is Ratis's server for one Raft group on one machine.
 */
public final class Divisions {
    private Divisions() {}

    /**
     * Ratis patch "direct proposal": submits a client request directly to the division. {@code RaftServer} would hand
     * the request to another thread and wait for it.
     */
    public static CompletableFuture<RaftClientReply> submit(RaftServer.Division division, RaftClientRequest request)
            throws IOException {
        return ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(request);
    }

    /**
     * Ratis patch "new connections": makes Ratis replace its connections to a member. Ratis does not probe its
     * connections, so it would use a dead one until TCP times out.
     */
    public static void reconnect(RaftServer server, RaftPeerId member) {
        server.getServerRpc().handleException(member, new IOException("the connection may be dead"), true);
    }

    /**
     * Ratis patch "vote of a new member": finishes starting a new member when a vote request arrives, so that the
     * member can vote. Ratis waits until a leader has confirmed the member's addition. But if that leader fails first,
     * the next election may need the new member's vote. Candidates contact only members, so a vote request also
     * confirms the addition.
     */
    static void startVoting(RaftServer.Division division) {
        synchronized (division) { // Ratis holds this lock when a leader's message completes the start.
            try {
                if (division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING) {
                    Reflection.call(division, "startAsPeer", RaftPeerRole.FOLLOWER);
                }
            } catch (IOException e) {
                throw new IllegalStateException("Ratis did not let this new member vote", e);
            }
        }
    }

    /** Makes Ratis adopt a configuration entry that is in its log. The caller must hold the division's lock. */
    static void adoptMembers(RaftServer.Division division, LogEntryProto entry) throws IOException {
        assert Thread.holdsLock(division) : "the configuration changes under the lock of the division";
        Reflection.call(Reflection.call(division, "getState"), "setRaftConf", entry);
    }

    /** Returns whether a server is a voter in a configuration. In a joint configuration, only the new voters count. */
    static boolean lists(RaftConfiguration members, RaftPeerId server) {
        return members.getCurrentPeers().stream()
                .anyMatch(member -> member.getId().equals(server));
    }

    /**
     * Returns the voters of the leader's committed configuration.
     *
     * @throws IOException unless this division is the leader, has committed an entry of its term, and has no
     *     configuration change in progress
     */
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
     * Ratis patch "list with the same ids": changes the configuration with compare-and-set semantics, and blocks until
     * the change has ended. Ratis compares configurations only by peer ID. It would skip a change of any other field,
     * and would not notice that another leader has changed such a field.
     *
     * @param expected tests whether the {@link #committedMembers} are still those on which the request was based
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
     * Ratis patch "end of a failed handover": clears a pending leadership transfer. If a transfer fails immediately,
     * Ratis keeps it pending, and rejects all writes until the next election.
     */
    public static void endTransfer(RaftServer.Division division) throws IOException {
        Reflection.call(division, "onGroupLeaderElected");
    }

    /**
     * Ratis patch "early election": makes this follower a candidate immediately, by passing it the StartLeaderElection
     * request (TimeoutNow in Raft) that a leadership transfer uses.
     */
    public static void campaign(RaftServer.Division division, RaftPeerId formerLeader) throws IOException {
        division.getRaftServer().startLeaderElection(electionRequest(division, formerLeader, division.getId()));
    }

    /**
     * Ratis patch "nomination": asks a follower to start an election immediately. Ratis's leadership transfer would
     * wait for the leader's own disk. Returns false if the follower rejects the request, as it does while it lacks
     * entries.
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
