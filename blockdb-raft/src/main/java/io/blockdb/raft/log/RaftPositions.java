package io.blockdb.raft.log;

import io.blockdb.base.Position;
import java.nio.ByteBuffer;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * The position of a block that a cluster has made: the group's id (16 bytes), and the term and index of the entry (8
 * each).
 */
public final class RaftPositions {
    private RaftPositions() {}

    public static Position of(RaftGroupId group, long term, long index) {
        return Position.of(ByteBuffer.allocate(Position.LENGTH)
                .put(group.toByteString().toByteArray())
                .putLong(term)
                .putLong(index)
                .array());
    }

    /** Term and index of a block's entry, or null if the block was not made by this group. */
    public static @Nullable TermIndex termIndex(RaftGroupId group, Position position) {
        ByteBuffer bytes = ByteBuffer.wrap(position.toBytes());
        long term = bytes.getLong(16);
        long index = bytes.getLong(24);
        return of(group, term, index).equals(position) ? TermIndex.valueOf(term, index) : null;
    }
}
