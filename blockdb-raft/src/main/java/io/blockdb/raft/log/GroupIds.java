package io.blockdb.raft.log;

import java.util.UUID;
import org.apache.ratis.protocol.RaftGroupId;

/** The ids and names of the Raft groups. The id also names the directory of a group's log. */
public final class GroupIds {
    /** The version of UUIDs whose bits are free to use (RFC 9562, 5.8). */
    private static final int SHARD_VERSION = 8;

    private GroupIds() {}

    /** The id of a group says which shard it keeps, because Ratis knows nothing else of it when it starts. */
    public static int shardOf(RaftGroupId id) {
        UUID uuid = id.getUuid();
        return uuid.version() == SHARD_VERSION ? (int) (uuid.getLeastSignificantBits() & 0xffff) : 0;
    }

    /** What the log calls the group of a shard. */
    public static String name(int shard) {
        return shard == 0 ? "the cluster" : "shard " + shard;
    }

    /** Draws the id of a new group. Only shard 0 has a {@link Generation}. */
    public static RaftGroupId generate(int shard, long generation) {
        UUID random = UUID.randomUUID();
        long high = (random.getMostSignificantBits() & ~0xf000L) | (SHARD_VERSION << 12);
        return RaftGroupId.valueOf(
                shard == 0
                        ? Generation.newGroupId(generation)
                        : new UUID(high, (random.getLeastSignificantBits() & ~0xffffL) | shard));
    }
}
