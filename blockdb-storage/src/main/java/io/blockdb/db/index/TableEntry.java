package io.blockdb.db.index;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A ledger entry that a {@link TableScanner} has found. It refers to its block in memory.
 *
 * <p>Threading: thread-safe.
 */
public final class TableEntry {
    private final LedgerChunk.Block block;
    private final int index;

    TableEntry(LedgerChunk.Block block, int index) {
        this.block = block;
        this.index = index;
    }

    public long sequence() {
        return header().firstSequence() + index;
    }

    /** Returns the header of the entry's block. */
    public BlockHeader header() {
        return block.content.header();
    }

    public EntryLeaf leaf() throws CorruptionException {
        return block.content.leaf(index);
    }

    /**
     * Returns the entry's leaf, after verifying all entries of its block against the Merkle root in the block's header.
     */
    public EntryLeaf checkedLeaf() throws CorruptionException {
        block.checkedLeafHashes();
        return leaf();
    }

    /**
     * Returns the entry's leaf hash, after verifying all entries of its block against the Merkle root in the block's
     * header.
     */
    public byte[] checkedHash() throws CorruptionException {
        return Arrays.copyOfRange(block.checkedLeafHashes(), index * Hash.LENGTH, (index + 1) * Hash.LENGTH);
    }

    /**
     * Returns the entry's value, or null if it has been erased. The block may have been read before or during the
     * erasure.
     *
     * @throws CorruptionException if the value is corrupt, or is missing although no erasure covers it
     */
    public byte @Nullable [] value(ErasedValues erased) throws IOException {
        boolean erasable = block.content.saltLength(index) > 0;
        if (erasable && erased.isErased(sequence())) {
            return null;
        }
        try {
            StoredValue value = block.content.value(index);
            if (value.isErased()) {
                throw block.content.erasedWithoutEntry(index);
            }
            return value.value();
        } catch (CorruptionException gone) {
            if (erasable && erased.isErasedByNow(sequence())) {
                return null;
            }
            throw gone;
        }
    }
}
