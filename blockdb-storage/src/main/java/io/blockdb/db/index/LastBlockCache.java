package io.blockdb.db.index;

import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import java.io.IOException;
import java.lang.ref.SoftReference;

/**
 * Reads blocks without the values that have their own frames, and caches the last one as long as there is enough
 * memory. A caller that needs many entries of a block reads it only once.
 *
 * <p>Threading: any thread.
 */
public final class LastBlockCache {
    private final Ledger ledger;
    private volatile SoftReference<LedgerBlock> last = new SoftReference<>(null);

    public LastBlockCache(Ledger ledger) {
        this.ledger = ledger;
    }

    /**
     * The block that contains a sequence.
     *
     * @throws IllegalArgumentException if the ledger has no such sequence
     */
    public LedgerBlock of(long sequence) throws IOException {
        LedgerBlock block = last.get();
        if (block == null || !block.holds(sequence)) {
            block = ledger.bodyOfSequence(sequence);
            block.settle();
            last = new SoftReference<>(block);
        }
        return block;
    }

    /** The value of an entry in a block that {@link #of} returned. */
    public StoredValue value(LedgerBlock block, int index) throws IOException {
        ValueLocation place = block.valuePlace(index);
        return place == null ? block.value(index) : ledger.value(place);
    }
}
