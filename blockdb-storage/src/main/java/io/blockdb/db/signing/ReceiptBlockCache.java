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
 * Caches the blocks from which receipts were recently made: a few whole blocks, and the {@link EntryTree} of many more.
 * For a block of a thousand entries, reading it takes about three times as long as the rest of a receipt, and hashing
 * it about fifty times.
 *
 * <p>Erasable (salted) values are not cached, so no erased value stays in memory.
 *
 * <p>Threading: thread-safe.
 */
final class ReceiptBlockCache {
    private static final int BLOCK_BYTES = 16 << 20;
    private static final int TREE_BYTES = 8 << 20;

    /**
     * The minimum number of entries in a block whose tree is cached. Rehashing a smaller block costs no more than
     * caching its tree.
     */
    private static final int TREE_ENTRIES_MIN = 3;

    /** The approximate heap usage of a parsed block in addition to its data, in bytes. */
    private static final int BLOCK_OVERHEAD = 500;

    private final Ledger ledger;
    private final EntryHashFile hashes;

    /** The cached blocks. Like {@link #trees}, they are keyed by the block's first sequence. */
    private final SortedCache<CachedBlock> blocks;

    private final Cache<Long, EntryTree> trees;

    @GuardedBy("this")
    private final List<LedgerBlock> offered = new ArrayList<>();

    /**
     * A cached block with the Merkle tree of its entries. The block may lack the values that are stored in frames of
     * their own.
     */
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
     * Returns the block that contains a sequence, and caches it. If the block must be read from the ledger, its tree is
     * also stored in the {@link EntryHashFile}.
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
        // If the block comes from read-back verification, its writer is probably waiting for this receipt. Do not delay
        // that writer by filling the hash file, which helps only later reads.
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
        CachedBlock cached = new CachedBlock(block, tree);
        blocks.put(first, cached, BLOCK_OVERHEAD + (long) bytes + tree.nodes().length);
        return cached;
    }

    /**
     * Holds blocks that have just passed read-back verification, replacing those offered before, so that their receipts
     * need no second read. A block enters the cache only when it is requested. The blocks must have no erasable values.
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

    /** Returns the cached block that contains a sequence, or null on a cache miss. */
    @Nullable
    CachedBlock find(long sequence) {
        CachedBlock floor = blocks.floor(sequence);
        return floor != null && floor.block.holds(sequence) ? floor : null;
    }

    /** Evicts a block and its tree, because they may be corrupt. */
    void forget(CachedBlock cached) {
        trees.remove(cached.firstSequence());
        blocks.remove(cached.firstSequence());
    }
}
