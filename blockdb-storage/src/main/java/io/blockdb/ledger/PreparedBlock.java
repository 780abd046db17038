package io.blockdb.ledger;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.Hash;
import io.blockdb.proof.MerkleTree;
import java.util.List;

/**
 * The parts of a block that depend only on its entries: their Merkle tree and the compressed inline values. The thread
 * that writes a large batch computes them outside the commit lock. The committer uses them only if the block that it
 * builds {@link #matches}.
 *
 * <p>Threading: created by the writing thread, and then used once by the committer.
 */
public final class PreparedBlock {
    private final List<BlockEntry> entries;
    private final MerkleTree tree = new MerkleTree();

    final int inlineValueLimit;
    final int smallRawLength;

    /**
     * The inline values as the frame stores them. They are LZ4-compressed if the array is shorter than
     * {@link #smallRawLength}.
     */
    final byte[] smallStored;

    public PreparedBlock(List<BlockEntry> entries, int inlineValueLimit) {
        this.entries = entries;
        this.inlineValueLimit = inlineValueLimit;
        int length = 0;
        for (BlockEntry entry : entries) {
            tree.append(Hash.of(entry.leafHash()));
            length += entry.isFramed(inlineValueLimit) ? 0 : entry.valueLength();
        }
        ByteWriter stored = new ByteWriter(1);
        this.smallRawLength = FrameEncoder.putSmallValues(entries, inlineValueLimit, new ByteWriter(length), stored);
        this.smallStored = stored.toBytes();
    }

    /**
     * Returns whether {@code block} consists of exactly the prepared entries, optionally followed by one entry without
     * a value. The extra entry records the batch's request id. It cannot be prepared, because it depends on the block's
     * timestamp.
     */
    @SuppressWarnings("ReferenceEquality") // Unchanged entries are the very objects that the writer prepared.
    public boolean matches(List<BlockEntry> block) {
        int more = block.size() - entries.size();
        if (more != 0 && (more != 1 || block.get(entries.size()).valueLength() > 0)) {
            return false;
        }
        for (int i = 0; i < entries.size(); i++) {
            if (block.get(i) != entries.get(i)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the Merkle root of the entries in {@code block}, for which {@link #matches} must be true. Call this only
     * once.
     */
    public Hash root(List<BlockEntry> block) {
        assert tree.size() == entries.size() : "used twice";
        if (block.size() > entries.size()) {
            tree.append(Hash.of(block.get(entries.size()).leafHash()));
        }
        return tree.root();
    }
}
