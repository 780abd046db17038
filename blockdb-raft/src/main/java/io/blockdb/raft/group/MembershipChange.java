package io.blockdb.raft.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;

/**
 * A request to the leader to add or remove one member.
 *
 * @param nodeId the member's name
 * @param peerId the Raft peer ID to add; empty for a removal
 * @param raftAddress where the other members reach the new member; empty for a removal
 */
public record MembershipChange(String nodeId, String peerId, String raftAddress) {
    public static MembershipChange remove(String nodeId) {
        return new MembershipChange(nodeId, "", "");
    }

    public boolean removes() {
        return peerId.isEmpty();
    }

    byte[] encode() {
        return String.join("\n", nodeId, peerId, raftAddress).getBytes(UTF_8);
    }

    static MembershipChange decode(byte[] bytes) throws IOException {
        String[] parts = new String(bytes, UTF_8).split("\n", -1);
        if (parts.length != 3) {
            throw new IOException("a change of the members has " + parts.length + " parts, expected 3");
        }
        return new MembershipChange(parts[0], parts[1], parts[2]);
    }
}
