package io.blockdb.raft.recovery;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.rules.ClientWrites;
import io.blockdb.ledger.LedgerBlock;

/**
 * Whether a range of ledger blocks contains a client write. Entries that the members write by themselves do not count.
 */
public enum FoundWrites {
    NONE,
    /** No client write was found, but some shard has no quorum and could not be checked. */
    UNKNOWN,
    SOME;

    /** Returns whether a block contains a client write. */
    public static boolean areIn(LedgerBlock block) throws CorruptionException {
        return ClientWrites.countIn(block) > 0;
    }

    /**
     * Returns the combined result for two ranges: {@link #SOME} outranks {@link #UNKNOWN}, which outranks
     * {@link #NONE}.
     */
    public FoundWrites and(FoundWrites other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
