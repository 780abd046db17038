package io.blockdb.raft.recovery;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.rules.ClientWrites;
import io.blockdb.ledger.LedgerBlock;

/** Whether a part of a ledger has a write of a client. What the members write by themselves does not count. */
public enum FoundWrites {
    NONE,
    /** None was found, but a shard has no majority that could tell. */
    UNKNOWN,
    SOME;

    /** Whether a block has such a write. */
    public static boolean areIn(LedgerBlock block) throws CorruptionException {
        return ClientWrites.countIn(block) > 0;
    }

    /** What two parts have together. */
    public FoundWrites and(FoundWrites other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
