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
 * Read-back verification: rereads blocks from disk before they are signed, and recomputes their checksums, value
 * digests, entry hashes, entry roots, hash chain and ledger tree. This detects a bit that flipped in memory between a
 * write and its signature. It resumes from the newest signed tree, so each block is read once. Erased values are
 * skipped, because they may be overwritten concurrently.
 *
 * <p>Two million entries of 100 bytes in 20,000 blocks take 0.9 s on two cores.
 *
 * <p>Threading: one thread at a time, concurrently with writes to the ledger. Any thread may call {@link #point} and
 * {@link #bytesTo}.
 */
final class ReadBackVerifier {
    /**
     * Up to this many blocks are read with a small buffer. It is also the maximum number of blocks offered to the
     * receipt cache.
     */
    private static final int FEW_BLOCKS = 32;

    /**
     * The maximum total size of the verified blocks that are offered to the receipt cache, where they stay in memory
     * until the next slice is verified.
     */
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
     * Creates a verifier that starts after the first {@code blocks} blocks.
     *
     * @param erased identifies the erased values
     * @param blocks the size of the newest signed tree, or 0; less than the number of blocks in the ledger
     * @param root the root of that tree, which the caller has compared with the ledger's stored tree
     */
    static ReadBackVerifier behind(Ledger ledger, ErasedValues erased, long blocks, Hash root) throws IOException {
        // The inclusion path of a tree's last leaf consists of the perfect subtrees before it, smallest first.
        // Reversed, it is the frontier from which appending can resume.
        List<Hash> frontier = new ArrayList<>(ledger.tree().inclusionPath(blocks, blocks + 1));
        Collections.reverse(frontier);
        MerkleTree tree = new MerkleTree(blocks, frontier);
        if (!tree.root().equals(root)) {
            throw treeCorruption(ledger, blocks, root, tree.root());
        }
        return new ReadBackVerifier(ledger, erased, tree, ledger.pointAt(blocks));
    }

    /** Returns the number of blocks that are verified or were signed earlier, counted from block 0. */
    long blocks() {
        return tree.size();
    }

    /** Returns the end of the last verified block, where verification resumes. */
    LedgerPoint point() {
        return point;
    }

    /** Returns the approximate number of bytes that remain to be verified before {@code end}. */
    long bytesTo(LedgerPoint end, long segmentSize) {
        LedgerPoint from = point;
        long segments = end.place().segment() - from.place().segment();
        return segments * segmentSize + end.place().offset() - from.place().offset();
    }

    /**
     * Verifies the next blocks.
     *
     * @param blocks stop when the verified prefix of the ledger has this many blocks
     * @param bytesMax stop earlier, after reading about this many bytes
     * @param cache is offered the newest blocks, because their writers may be waiting for receipts
     * @return whether the verified prefix now has at least {@code blocks} blocks
     * @throws CorruptionException if the data on disk is corrupt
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
     * Returns the root that was recomputed from the verified blocks, after comparing it with the ledger's stored tree.
     *
     * @throws CorruptionException if the roots differ. The stored tree is then discarded and rebuilt
     */
    Hash root() throws IOException {
        Hash recomputed = tree.root();
        Hash stored = ledger.tree().rootAt(tree.size());
        if (!stored.equals(recomputed)) {
            throw treeCorruption(ledger, tree.size(), recomputed, stored);
        }
        return recomputed;
    }

    private static CorruptionException treeCorruption(Ledger ledger, long blocks, Hash expected, Hash found)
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
