package io.blockdb.raft.calls;

import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * A member of a Raft group.
 *
 * @param nodeId its name
 * @param peerId its id in Raft, which changes when it loses its files
 * @param raftAddress where other members reach it
 */
public record Voter(String nodeId, String peerId, String raftAddress) {
    public static Voter of(RaftPeer peer) {
        return new Voter(nameOf(peer.getId()), peer.getId().toString(), peer.getAddress());
    }

    /** The name in an id. */
    public static String nameOf(RaftPeerId peer) {
        String id = peer.toString();
        return id.substring(0, id.lastIndexOf('~'));
    }
}
