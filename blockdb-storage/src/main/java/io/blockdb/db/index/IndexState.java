package io.blockdb.db.index;

import io.blockdb.base.LedgerPoint;
import io.blockdb.memtable.Memtable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parts of the index at one moment. Never changed, only replaced as a whole, so readers need no lock.
 *
 * @param active receives the newest entries
 * @param frozen full memtables that wait to be flushed, newest first
 * @param tables the SSTables
 */
public record IndexState(Memtable active, List<FrozenMemtable> frozen, LiveSstables tables) {
    /**
     * A full memtable.
     *
     * @param reached the end of its last entry's block in the ledger
     */
    public record FrozenMemtable(Memtable memtable, LedgerPoint reached) {}

    /** The oldest memtable that waits to be flushed, or null. */
    @Nullable
    FrozenMemtable oldest() {
        return frozen.isEmpty() ? null : frozen.get(frozen.size() - 1);
    }
}
