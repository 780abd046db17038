package io.blockdb.db.stateproofs;

import io.blockdb.memory.HeapBudget;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Caches the subtree hashes of sorted runs, keyed by run and frame offset. An item is either the content of an inner
 * node, which saves a read, or the upper hashes of a {@link RecordGroup}, which the run does not store. Only searches
 * use it, and each of their proofs is verified against the root. Merges and {@code verify} bypass it.
 *
 * <p>The cache is set-associative with round-robin replacement, so a hit writes nothing and takes no lock.
 *
 * <p>Threading: thread-safe. Cached arrays must not be modified.
 */
final class SubtreeCache {
    private static final int WAYS = 8;

    /** The heap usage of the largest item, in bytes, including its object headers and its slot. */
    private static final int ITEM_BYTES_MAX = 512;

    /**
     * The one cache for all runs in the process, so that its memory does not grow with the number of tables and shards.
     */
    static final SubtreeCache SHARED = new SubtreeCache(HeapBudget.PROCESS.subtreeHashes());

    private final AtomicReferenceArray<@Nullable Item> items;
    private final AtomicInteger evictions = new AtomicInteger();

    /**
     * The cached data of one frame.
     *
     * @param run the run's id, which is unique within this process
     * @param isFork whether {@code bytes} is the content of an inner node, rather than the upper hashes of a record
     *     group
     */
    @SuppressWarnings("ArrayRecordComponent") // Shared on purpose, and never compared.
    record Item(long run, long offset, boolean isFork, byte[] bytes) {}

    SubtreeCache(long bytesMax) {
        items = new AtomicReferenceArray<>(WAYS * (int) Math.max(1, bytesMax / ITEM_BYTES_MAX / WAYS));
    }

    private int firstSlot(long run, long offset) {
        int mixed = (int) ((((run << 40) + offset) * 0x9e3779b97f4a7c15L) >>> 33);
        return mixed % (items.length() / WAYS) * WAYS;
    }

    @Nullable
    Item get(long run, long offset) {
        int first = firstSlot(run, offset);
        for (int slot = first; slot < first + WAYS; slot++) {
            Item item = items.get(slot);
            if (item != null && item.offset == offset && item.run == run) {
                return item;
            }
        }
        return null;
    }

    void put(Item item) {
        int first = firstSlot(item.run, item.offset);
        for (int slot = first; slot < first + WAYS; slot++) {
            if (items.get(slot) == null) {
                items.set(slot, item);
                return;
            }
        }
        items.set(first + Math.floorMod(evictions.incrementAndGet(), WAYS), item);
    }

    /** Evicts the items of a run that has been released. This scans the whole cache. */
    void forget(long run) {
        for (int slot = 0; slot < items.length(); slot++) {
            Item item = items.get(slot);
            if (item != null && item.run == run) {
                items.set(slot, null);
            }
        }
    }
}
