package io.blockdb.raft.group;

import io.blockdb.base.Hash;
import java.util.Arrays;

/**
 * The hashes of a ledger's newest blocks, in a ring buffer. It keeps no object for a block, so the garbage collector
 * has nothing to copy.
 *
 * <p>Threading: not thread-safe.
 */
final class RecentHashes {
    /** How many consecutive blocks are remembered. */
    static final int CAPACITY = 1024;

    private static final long EMPTY = -1;

    /** For each slot, the ledger's block count with the block whose hash the slot has, or {@link #EMPTY}. */
    private final long[] blockCounts = new long[CAPACITY];

    private final byte[] hashes = new byte[CAPACITY * Hash.LENGTH];

    RecentHashes() {
        clear();
    }

    void clear() {
        Arrays.fill(blockCounts, EMPTY);
    }

    /** Records the hash of the last block of a ledger that has {@code blocks} blocks. */
    void put(long blocks, Hash hash) {
        int slot = slotOf(blocks);
        blockCounts[slot] = blocks;
        hash.copyTo(hashes, slot * Hash.LENGTH);
    }

    /** Returns whether another hash is remembered for this block count. Returns false if none is. */
    boolean contradicts(long blocks, Hash hash) {
        int slot = slotOf(blocks);
        return blocks != EMPTY && blockCounts[slot] == blocks && !hash.matches(hashes, slot * Hash.LENGTH);
    }

    private static int slotOf(long blocks) {
        return Math.floorMod(blocks, CAPACITY);
    }
}
