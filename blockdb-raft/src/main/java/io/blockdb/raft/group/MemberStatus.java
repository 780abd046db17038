package io.blockdb.raft.group;

import io.blockdb.raft.calls.Voter;
import org.apache.ratis.protocol.RaftPeer;

/**
 * The status of one cluster member, as seen by the member that collected it.
 *
 * @param nodeId the member's name
 * @param raftAddress the host and port at which other members reach it
 * @param httpAddress the host and port for clients; empty if it has never responded
 * @param role {@code LEADER}, {@code FOLLOWER} or {@code CANDIDATE}; empty if it does not respond
 * @param term its last known Raft term
 * @param leaderId the node ID of its leader; empty if none is known
 * @param blocks its ledger's last known block count
 * @param headHash the hash of the newest of those blocks in hex; empty for none
 * @param lastContactMillis the time since its last response; -1 if it has never responded
 * @param clockOffsetMillis a lower bound on how far its clock is ahead of the collector's; negative if it is behind
 * @param holdsErased whether its disk may still contain an erased value
 * @param reachable whether it responded to the latest request
 * @param self whether it is the member that collected this status
 * @param problem why it does not serve or is not up to date; empty if it is healthy
 * @param condition what else needs repair on its server
 * @param policy its last reported {@link MemberConfig#policy}; empty if it has never responded, or runs an older
 *     release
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
    /** The problem text for an unreachable member. */
    public static final String SILENT = "it does not answer. Start it, check its network, or remove it if it is lost";

    /** Returns the problem text for a member whose replacement has not joined yet. */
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
