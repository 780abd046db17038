package io.blockdb.db.stateproofs;

import io.blockdb.memory.HeapBudget;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Caches the subtree hashes of runs by the offset of their frame: the content of a fork, which saves a read, or the
 * upper hashes of a {@link RecordGroup}, which the run does not store. Only searches use it, and each of their proofs
 * is verified against the root. Merges and {@code verify} read the runs themselves.
 *
 * <p>The cache is set-associative with round-robin replacement, so a hit writes nothing and takes no lock.
 *
 * <p>Threading: any thread. Nobody may change a cached array.
 */
final class SubtreeCache {
    private static final int WAYS = 8;

    /** The heap that the largest item takes, with its object headers and its slot. */
    private static final int ITEM_BYTES_MAX = 512;

    /** For all runs of the process, so that tables and shards do not multiply the memory. */
    static final SubtreeCache SHARED = new SubtreeCache(HeapBudget.PROCESS.subtreeHashes());

    private final AtomicReferenceArray<@Nullable Item> items;
    private final AtomicInteger evictions = new AtomicInteger();

    /** @param run a number that no other run of this process has */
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

    /** Frees the items of a run that nobody reads any more. It visits every slot. */
    void forget(long run) {
        for (int slot = 0; slot < items.length(); slot++) {
            Item item = items.get(slot);
            if (item != null && item.run == run) {
                items.set(slot, null);
            }
        }
    }
}
