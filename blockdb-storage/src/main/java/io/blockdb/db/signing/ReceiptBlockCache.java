package io.blockdb.db.signing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.memory.Cache;
import io.blockdb.memory.SortedCache;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Caches the blocks that receipts were recently made from: a few whole blocks, and for many more the upper part of the
 * tree over their entries. For a block of a thousand entries, reading it takes about three times as long as the rest of
 * a receipt, and hashing it about fifty times.
 *
 * <p>Values with a salt are not cached, so no erased value stays in memory.
 *
 * <p>Threading: any thread.
 */
final class ReceiptBlockCache {
    private static final int BLOCK_BYTES = 16 << 20;
    private static final int TREE_BYTES = 8 << 20;

    /** Hashing a block with fewer entries again costs no more than caching its tree. */
    private static final int TREE_ENTRIES_MIN = 3;

    /** Approximate heap of a parsed block besides its bytes. */
    private static final int BLOCK_OVERHEAD = 500;

    private final Ledger ledger;
    private final EntryHashFile hashes;

    /** Both by the first sequence of the block. */
    private final SortedCache<CachedBlock> blocks;

    private final Cache<Long, EntryTree> trees;

    @GuardedBy("this")
    private final List<LedgerBlock> offered = new ArrayList<>();

    /** A block that may lack the values that have their own frames. */
    record CachedBlock(LedgerBlock block, EntryTree tree) {
        private long firstSequence() {
            return block.header().firstSequence();
        }
    }

    ReceiptBlockCache(Ledger ledger, EntryHashFile hashes) {
        this.hashes = hashes;
        this.ledger = ledger;
        this.blocks = ledger.caches().newSortedCache(BLOCK_BYTES);
        this.trees = ledger.caches().newCache(TREE_BYTES);
    }

    /**
     * The block that contains a sequence. If it must be read from the ledger, this also fills the
     * {@link EntryHashFile}.
     *
     * @throws IllegalArgumentException if the ledger has no such sequence
     */
    CachedBlock of(long sequence) throws IOException {
        CachedBlock known = find(sequence);
        if (known != null) {
            return known;
        }
        LedgerBlock fresh = takeOffered(sequence);
        LedgerBlock block = fresh != null ? fresh : ledger.bodyOfSequence(sequence);
        int bytes = block.settle();
        long first = block.header().firstSequence();
        // A verified write should not pay for a cache that only later reads may need.
        boolean stores = fresh == null && hashes.wants(block.header(), (int) (sequence - first));
        boolean keepsTree = block.entryCount() >= TREE_ENTRIES_MIN;
        EntryTree tree = keepsTree ? trees.get(first) : null;
        if (tree == null || stores) {
            byte[] leafHashes = block.leafHashes(0, block.entryCount());
            tree = new EntryTree(leafHashes);
            if (keepsTree) {
                trees.put(first, tree, tree.nodes().length);
            }
            if (stores) {
                hashes.write(first, tree, leafHashes);
            }
        }
        CachedBlock kept = new CachedBlock(block, tree);
        blocks.put(first, kept, BLOCK_OVERHEAD + (long) bytes + tree.nodes().length);
        return kept;
    }

    /**
     * Takes over blocks that were just read back, and have no erasable value. Only a request moves one into the cache.
     */
    synchronized void offer(List<LedgerBlock> readBack) {
        offered.clear();
        offered.addAll(readBack);
    }

    private synchronized @Nullable LedgerBlock takeOffered(long sequence) {
        for (int i = 0; i < offered.size(); i++) {
            if (offered.get(i).holds(sequence)) {
                return offered.remove(i);
            }
        }
        return null;
    }

    /** The block that contains a sequence, if it is cached. */
    @Nullable
    CachedBlock find(long sequence) {
        CachedBlock floor = blocks.floor(sequence);
        return floor != null && floor.block.holds(sequence) ? floor : null;
    }

    /** Removes a block that may be damaged. */
    void forget(CachedBlock kept) {
        trees.remove(kept.firstSequence());
        blocks.remove(kept.firstSequence());
    }
}
