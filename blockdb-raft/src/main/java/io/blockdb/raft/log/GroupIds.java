package io.blockdb.raft.log;

import java.util.UUID;
import org.apache.ratis.protocol.RaftGroupId;

/** Generates and interprets the ids of Raft groups. A group's id is also the name of its log directory. */
public final class GroupIds {
    /** The UUID version for custom layouts (RFC 9562, 5.8). The groups of all shards except shard 0 use it. */
    private static final int SHARD_VERSION = 8;

    private GroupIds() {}

    /**
     * Returns the number of the shard that a Raft group replicates. The number is encoded in the id, because the id is
     * all that Ratis has of a group at startup.
     */
    public static int shardOf(RaftGroupId id) {
        UUID uuid = id.getUuid();
        return uuid.version() == SHARD_VERSION ? (int) (uuid.getLeastSignificantBits() & 0xffff) : 0;
    }

    /** Returns the name of a shard's Raft group for log messages. */
    public static String name(int shard) {
        return shard == 0 ? "the cluster" : "shard " + shard;
    }

    /** Generates a random id for a shard's new Raft group. The {@link Generation} is encoded only for shard 0. */
    public static RaftGroupId generate(int shard, long generation) {
        UUID random = UUID.randomUUID();
        long high = (random.getMostSignificantBits() & ~0xf000L) | (SHARD_VERSION << 12);
        return RaftGroupId.valueOf(
                shard == 0
                        ? Generation.newGroupId(generation)
                        : new UUID(high, (random.getLeastSignificantBits() & ~0xffffL) | shard));
    }
}
