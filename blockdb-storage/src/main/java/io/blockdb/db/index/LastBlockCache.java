package io.blockdb.db.index;

import io.blockdb.base.CorruptionException;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.memory.CachePool;
import io.blockdb.memory.SortedCache;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads ledger blocks by sequence, and caches the recent ones, so that a caller that needs many entries of a block
 * reads it only once. The blocks come without their large or salted values, which have their own frames. If the caller
 * moves forward in small steps, the cache reads ahead, because locating a block costs as much as reading a hundred
 * small ones.
 *
 * <p>Threading: thread-safe.
 */
public final class LastBlockCache {
    /**
     * The capacity of the cache for erasures. Retention erases table by table within a few megabytes of the ledger,
     * whose blocks may mix all those tables.
     */
    private static final long ERASED_BYTES = 8 << 20;

    /** The capacity of the cache for one operation: enough for the blocks of one read, including the read-ahead. */
    private static final long ONE_READ_BYTES = 1 << 20;

    /** The estimated heap overhead of a cached block, in addition to its content. */
    private static final int BLOCK_BYTES = 500;

    /** The cache reads ahead if a request skips fewer than this many entries after a cached block. */
    private static final int SKIPPED_MAX = 16;

    private static final int AHEAD_ENTRIES_MAX = 128;

    /**
     * The limit on the heap size of the blocks that one read adds to the cache. Compressed values can make a block much
     * larger in memory than on disk.
     */
    private static final int AHEAD_BYTES_MAX = 256 << 10;

    private final Ledger ledger;

    /** The cached blocks, keyed by their first sequence. */
    private final SortedCache<LedgerBlock> blocks;

    private record Settled(LedgerBlock block, long bytes) {}

    /** Creates a cache for one operation. It has a small memory pool of its own, and needs no closing. */
    public LastBlockCache(Ledger ledger) {
        this(ledger, new SortedCache<>(new CachePool(ONE_READ_BYTES), ONE_READ_BYTES));
    }

    private LastBlockCache(Ledger ledger, SortedCache<LedgerBlock> blocks) {
        this.ledger = ledger;
        this.blocks = blocks;
    }

    /** Creates a cache that lives as long as the ledger, for looking up the entries that erasures refer to. */
    public static LastBlockCache ofErased(Ledger ledger) {
        return new LastBlockCache(ledger, ledger.caches().newSortedCache(ERASED_BYTES));
    }

    /**
     * Returns the block that contains a sequence.
     *
     * @throws IllegalArgumentException if the ledger has no such sequence
     */
    public LedgerBlock of(long sequence) throws IOException {
        LedgerBlock block = blocks.floor(sequence);
        if (block != null && block.holds(sequence)) {
            return block;
        }
        boolean forward = block != null && sequence - block.header().firstSequence() - block.entryCount() < SKIPPED_MAX;
        List<LedgerBlock> read = ledger.bodiesFrom(sequence, forward ? lastAhead(sequence) : sequence);
        for (Settled each : settle(read)) {
            blocks.put(each.block.header().firstSequence(), each.block, each.bytes);
        }
        return read.get(0);
    }

    /** Returns the last sequence to read ahead to, which is before the next cached block. */
    private long lastAhead(long sequence) {
        return Math.min(sequence + AHEAD_ENTRIES_MAX, blocks.keyAbove(sequence) - 1);
    }

    /**
     * Decodes and measures blocks for the cache, up to the read-ahead limit. Only the first block was requested, so
     * corruption in a later one just ends the list.
     */
    private static List<Settled> settle(List<LedgerBlock> read) throws CorruptionException {
        List<Settled> settled = new ArrayList<>();
        for (long total = 0; settled.size() < read.size() && total < AHEAD_BYTES_MAX; ) {
            LedgerBlock block = read.get(settled.size());
            try {
                int size = BLOCK_BYTES + block.settle();
                settled.add(new Settled(block, size));
                total += size;
            } catch (CorruptionException corruption) {
                if (settled.isEmpty()) {
                    throw corruption;
                }
                break;
            }
        }
        return settled;
    }

    /**
     * Returns the value of an entry in a block from {@link #of}, and reads it from the ledger if it has its own frame.
     */
    public StoredValue value(LedgerBlock block, int index) throws IOException {
        ValueLocation place = block.valuePlace(index);
        return place == null ? block.value(index) : ledger.value(place);
    }
}
