package io.blockdb.raft.group;

import io.blockdb.raft.calls.Voter;
import org.apache.ratis.protocol.RaftPeer;

/**
 * One member of the cluster, as another one sees it.
 *
 * @param nodeId its name
 * @param raftAddress host and port where the other members reach it
 * @param httpAddress host and port for clients; empty if it never answered this member
 * @param role {@code LEADER}, {@code FOLLOWER} or {@code CANDIDATE}; empty if the member does not answer
 * @param term its newest known term
 * @param leaderId name of the leader that it follows; empty if it knows none
 * @param blocks how many blocks its ledger has, as far as known
 * @param headHash hash of the newest of them in hex, empty for none
 * @param lastContactMillis how long ago it last answered this member; -1 if it never did
 * @param clockOffsetMillis how far its clock is ahead of this member's, at least; negative if it is behind
 * @param holdsErased whether its disk may still hold a value that was erased
 * @param reachable whether it answers now
 * @param self whether it is the member that was asked
 * @param problem why it does not serve or is not up to date; empty if it is well
 * @param condition what else needs repair on its server
 * @param policy its last {@link MemberConfig#policy}; empty if it never answered, or runs an older release
 */
public record MemberStatus(
        String nodeId,
        String raftAddress,
        String httpAddress,
        String role,
        long term,
        String leaderId,
        long blocks,
        String headHash,
        long lastContactMillis,
        long clockOffsetMillis,
        boolean holdsErased,
        boolean reachable,
        boolean self,
        String problem,
        MemberCondition condition,
        String policy) {
    /** The problem of a member that cannot be reached. */
    public static final String SILENT = "it does not answer. Start it, check its network, or remove it if it is lost";

    /** The problem of a vacancy. */
    static String beingReplaced(RaftPeer vacancy) {
        return "it is being replaced, and does not vote until its new server at " + vacancy.getAddress()
                + " has joined. If that lasts, start that server, check its network, or remove the member";
    }

    static MemberStatus neverContacted(RaftPeer peer, boolean holdsErased, String problem) {
        return new MemberStatus(
                Voter.nameOf(peer.getId()),
                peer.getAddress(),
                "",
                "",
                0,
                "",
                0,
                "",
                -1,
                0,
                holdsErased,
                false,
                false,
                problem,
                MemberCondition.NONE,
                "");
    }
}
