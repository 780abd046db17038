package io.blockdb.raft.log;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Orders the clusters that were formed with one ledger. Each time that servers form a cluster, such as after
 * {@code cluster recover}, they begin a new generation. When two meet, at most one goes on, because
 * otherwise the ledger would get two histories ({@code GenerationArbiter}).
 *
 * <p>The id of the Raft group of shard 0 is a UUID of version 7 (RFC 9562, 5.7). Its first 48 bits are the generation:
 * the time of forming in milliseconds, or more if an earlier generation had a faster clock. Older releases drew random
 * ids, which count as generation 0.
 */
public final class Generation {
    private static final int VERSION = 7;
    private static final int SHIFT = 16;

    private Generation() {}

    /** The generation of a group; -1 for none. */
    public static long of(@Nullable UUID group) {
        if (group == null) {
            return -1;
        }
        return group.version() == VERSION ? group.getMostSignificantBits() >>> SHIFT : 0;
    }

    /** Draws the id of a group of a generation. */
    static UUID newGroupId(long generation) {
        UUID random = UUID.randomUUID();
        long high = (generation << SHIFT) | (VERSION << 12) | (random.getMostSignificantBits() & 0xfff);
        return new UUID(high, random.getLeastSignificantBits());
    }
}
