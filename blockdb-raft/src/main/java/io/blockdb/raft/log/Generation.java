package io.blockdb.raft.log;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the successive clusters that were formed from one ledger. Each time servers form a cluster, such as after
 * {@code cluster recover}, they begin a new generation. When two generations meet, at most one continues, because the
 * ledger would otherwise fork ({@code GenerationArbiter}).
 *
 * <p>The id of shard 0's Raft group is a version 7 UUID (RFC 9562, 5.7). Its first 48 bits are the generation: the time
 * of forming in milliseconds since the Unix epoch, or a greater number if an earlier generation's clock was ahead. The
 * random ids of older releases count as generation 0.
 */
public final class Generation {
    private static final int VERSION = 7;
    private static final int SHIFT = 16;

    private Generation() {}

    /** Returns the generation in a Raft group id: 0 for an id of an older release, and -1 for null. */
    public static long of(@Nullable UUID group) {
        if (group == null) {
            return -1;
        }
        return group.version() == VERSION ? group.getMostSignificantBits() >>> SHIFT : 0;
    }

    /** Generates a random Raft group id that encodes a generation. */
    static UUID newGroupId(long generation) {
        UUID random = UUID.randomUUID();
        long high = (generation << SHIFT) | (VERSION << 12) | (random.getMostSignificantBits() & 0xfff);
        return new UUID(high, random.getLeastSignificantBits());
    }
}
