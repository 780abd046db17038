package io.blockdb.raft.log;

import io.blockdb.base.Position;
import java.nio.ByteBuffer;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Encodes which Raft log entry produced a block, as the block's {@link Position}: the group's id (16 bytes), then the
 * entry's term and index (8 bytes each).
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

    /**
     * Returns the term and index in a block's position, or null if the block was not produced by the given Raft group.
     */
    public static @Nullable TermIndex termIndex(RaftGroupId group, Position position) {
        ByteBuffer bytes = ByteBuffer.wrap(position.toBytes());
        long term = bytes.getLong(16);
        long index = bytes.getLong(24);
        return of(group, term, index).equals(position) ? TermIndex.valueOf(term, index) : null;
    }
}
