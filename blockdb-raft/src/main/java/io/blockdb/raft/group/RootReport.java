package io.blockdb.raft.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A member's report that it has applied {@code blocks} blocks, and that their Merkle root is {@code root}.
 *
 * @param member the member's Raft peer ID
 */
public record RootReport(String member, long blocks, Hash root) {
    private static final int MEMBER_AT = Long.BYTES + Hash.LENGTH;

    public byte[] encode() {
        byte[] id = member.getBytes(UTF_8);
        return ByteBuffer.allocate(MEMBER_AT + id.length)
                .putLong(blocks)
                .put(root.toBytes())
                .put(id)
                .array();
    }

    public static RootReport decode(byte[] bytes) throws IOException {
        if (bytes.length <= MEMBER_AT) {
            throw new IOException(
                    "the report of a root has " + bytes.length + " bytes, expected more than " + MEMBER_AT);
        }
        return new RootReport(
                new String(bytes, MEMBER_AT, bytes.length - MEMBER_AT, UTF_8),
                ByteBuffer.wrap(bytes).getLong(),
                Hash.of(bytes, Long.BYTES, Hash.LENGTH));
    }
}
