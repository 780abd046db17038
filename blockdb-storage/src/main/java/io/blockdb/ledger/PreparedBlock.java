package io.blockdb.ledger;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.Hash;
import io.blockdb.proof.MerkleTree;
import java.util.List;

/**
 * The parts of a block that depend only on its entries: their Merkle tree and the compressed small values. The writer
 * of a large batch computes them outside the commit lock. The committer uses them only if the block {@link #matches}.
 *
 * <p>Threading: the writer creates it, and the committer uses it once.
 */
public final class PreparedBlock {
    private final List<BlockEntry> entries;
    private final MerkleTree tree = new MerkleTree();

    final int inlineValueLimit;
    final int smallRawLength;

    /** The small values as the frame stores them: compressed if they are shorter than {@link #smallRawLength}. */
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
     * Whether a block consists of exactly the prepared entries. Only one entry without a value may follow them: that of
     * the batch's request id cannot be prepared, because it contains the time of the block.
     */
    @SuppressWarnings(
            "ReferenceEquality") // The committer passes on the writer's objects, unless it has changed an entry.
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

    /** The root of a block that {@link #matches}. */
    public Hash root(List<BlockEntry> block) {
        assert tree.size() == entries.size() : "used twice";
        if (block.size() > entries.size()) {
            tree.append(Hash.of(block.get(entries.size()).leafHash()));
        }
        return tree.root();
    }
}
