package io.blockdb.db.signing;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.MerkleTree;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Reads blocks that are to be signed back from the disk and recomputes everything from their bytes: checksums, the
 * digest of every value, the hash of every entry, every root, the chain, and the ledger tree. It continues from the
 * newest signed tree, so each block is read once. This detects a bit that flipped in memory between a write and its
 * signature. Erased values are skipped, because they may be overwritten at the same time.
 *
 * <p>Two million entries of 100 bytes in 20,000 blocks take 0.9 s on two cores.
 *
 * <p>Threading: one thread at a time, while others write. Any thread may call {@link #point} and {@link #bytesTo}.
 */
final class ReadBackVerifier {
    /** So few blocks are read with a small buffer. */
    private static final int FEW_BLOCKS = 32;

    /** The most bytes of blocks that stay in memory until the next signature. */
    private static final int OFFERED_BYTES = 64 << 10;

    private final Ledger ledger;
    private final ErasedValues erased;
    private final MerkleTree tree;
    private volatile LedgerPoint point;

    private ReadBackVerifier(Ledger ledger, ErasedValues erased, MerkleTree tree, LedgerPoint point) {
        this.ledger = ledger;
        this.erased = erased;
        this.tree = tree;
        this.point = point;
    }

    /**
     * Begins after the first {@code blocks} blocks.
     *
     * @param erased tells which values were erased
     * @param blocks size of the newest signed tree, or 0; less than the number of blocks
     * @param root root of that tree, which was compared with the ledger's own tree
     */
    static ReadBackVerifier behind(Ledger ledger, ErasedValues erased, long blocks, Hash root) throws IOException {
        // The siblings of the last leaf of a tree are the perfect subtrees before it, the smallest first.
        List<Hash> edge = new ArrayList<>(ledger.tree().inclusionPath(blocks, blocks + 1));
        Collections.reverse(edge);
        MerkleTree tree = new MerkleTree(blocks, edge);
        if (!tree.root().equals(root)) {
            throw treeDamage(ledger, blocks, root, tree.root());
        }
        return new ReadBackVerifier(ledger, erased, tree, ledger.pointAt(blocks));
    }

    /** Number of blocks read back. */
    long blocks() {
        return tree.size();
    }

    /** The end of these blocks. */
    LedgerPoint point() {
        return point;
    }

    /** Approximate number of bytes to read until {@code end} is reached. */
    long bytesTo(LedgerPoint end, long segmentSize) {
        LedgerPoint from = point;
        long segments = end.place().segment() - from.place().segment();
        return segments * segmentSize + end.place().offset() - from.place().offset();
    }

    /**
     * Reads more blocks.
     *
     * @param blocks stop when this many blocks were read back
     * @param bytesMax stop earlier, after about this many bytes
     * @param cache gets the newest blocks, because their writers may wait for receipts
     * @return whether {@code blocks} was reached
     * @throws CorruptionException if the data on disk is damaged
     */
    boolean advance(long blocks, long bytesMax, ReceiptBlockCache cache) throws IOException {
        List<LedgerBlock> offered = new ArrayList<>();
        long bytes = 0;
        try (LedgerCursor cursor = ledger.blocksFrom(point).fromDisk()) {
            if (blocks - tree.size() <= FEW_BLOCKS) {
                cursor.fewBlocks();
            }
            while (tree.size() < blocks && bytes < bytesMax) {
                LedgerBlock block = cursor.next();
                if (block == null) {
                    throw new IllegalStateException("the ledger ends at " + tree.size() + ", not at " + blocks);
                }
                block.checkEntriesRoot();
                block.checkValues(erased);
                tree.append(block.hash());
                point = cursor.point();
                bytes += block.frameLength();
                if (blocks - tree.size() < FEW_BLOCKS && bytes <= OFFERED_BYTES && !block.hasSaltedValues()) {
                    offered.add(block);
                }
            }
        }
        cache.offer(offered);
        return tree.size() >= blocks;
    }

    /**
     * Root of the tree of the blocks read back. The ledger's own tree must have the same root.
     *
     * @throws CorruptionException if it has another root
     */
    Hash root() throws IOException {
        Hash recomputed = tree.root();
        Hash kept = ledger.tree().rootAt(tree.size());
        if (!kept.equals(recomputed)) {
            throw treeDamage(ledger, tree.size(), recomputed, kept);
        }
        return recomputed;
    }

    private static CorruptionException treeDamage(Ledger ledger, long blocks, Hash expected, Hash found)
            throws IOException {
        ledger.tree().discard();
        return new CorruptionException(
                "tree/",
                0,
                0,
                "the stored tree of " + blocks + " blocks does not match these blocks: expected root " + expected
                        + ", found " + found + "; it is rebuilt from the ledger");
    }
}
