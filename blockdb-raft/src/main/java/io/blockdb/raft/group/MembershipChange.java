package io.blockdb.raft.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;

/**
 * A member that comes or goes.
 *
 * @param nodeId its name
 * @param peerId its id in Raft; empty: the member is removed
 * @param raftAddress where the others reach it; empty if it is removed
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
