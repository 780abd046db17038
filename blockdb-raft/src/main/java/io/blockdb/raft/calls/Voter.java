package io.blockdb.raft.calls;

import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * A member of a Raft group.
 *
 * @param nodeId the member's name
 * @param peerId the member's Raft id, which changes if it loses its Raft files
 * @param raftAddress the address at which other members reach it
 */
public record Voter(String nodeId, String peerId, String raftAddress) {
    public static Voter of(RaftPeer peer) {
        return new Voter(nameOf(peer.getId()), peer.getId().toString(), peer.getAddress());
    }

    /** Extracts the member's name from its Raft id. */
    public static String nameOf(RaftPeerId peer) {
        String id = peer.toString();
        return id.substring(0, id.lastIndexOf('~'));
    }
}
