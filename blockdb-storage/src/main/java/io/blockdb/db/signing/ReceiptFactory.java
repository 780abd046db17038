package io.blockdb.db.signing;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerTree;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.StateProof;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Creates receipts and consistency proofs from the ledger and its tree. Each receipt is checked in the same way as its
 * holder will do it. Only the signature is not checked again; that happened when the checkpoint was made.
 *
 * <p>Threading: any thread, while others write.
 */
public final class ReceiptFactory {
    private final OpenLedger open;
    private final Ledger ledger;
    final ReceiptBlockCache blocks;

    public ReceiptFactory(OpenLedger open) {
        this.open = open;
        this.ledger = open.ledger();
        this.blocks = new ReceiptBlockCache(ledger);
    }

    /**
     * The receipt of an entry under a checkpoint of this ledger. Leaves out the value if a visible entry has erased it.
     *
     * @param covering a checkpoint that covers the entry's block
     * @throws IllegalArgumentException if the ledger has no such entry, or if the checkpoint does not cover it or
     *     belongs to another ledger
     * @throws CorruptionException if the block or the tree is damaged, so that the receipt would be invalid
     * @throws IOException if something could not be read, or the tree is not available ({@link LedgerTree#failure})
     */
    public Receipt of(long sequence, Checkpoint covering) throws IOException {
        return of(sequence, covering, true);
    }

    Receipt of(long sequence, Checkpoint covering, boolean withValue) throws IOException {
        checkOurs(covering);
        ReceiptBlockCache.CachedBlock kept = blocks.of(sequence);
        LedgerBlock block = kept.block();
        long height = block.header().height();
        if (height >= covering.treeSize()) {
            throw new IllegalArgumentException("entry " + sequence + " is in block " + height
                    + ", the checkpoint covers the first " + covering.treeSize() + " blocks");
        }
        int index = (int) (sequence - block.header().firstSequence());
        EntryLeaf leaf = block.leaf(index);
        StoredValue value = withValue ? value(block, index, leaf, sequence) : null;
        Receipt receipt = new Receipt(
                leaf.table().toString(),
                leaf.key(),
                value == null ? null : value.value(),
                value == null ? null : value.salt(),
                sequence,
                height,
                block.leafBytes(index),
                index,
                kept.tree().path(block, index),
                block.headerBytes(),
                ledger.tree().inclusionPath(height, covering.treeSize()),
                covering.note());
        try {
            ReceiptVerifier.verifyUnder(receipt, covering);
        } catch (ProofException e) {
            blocks.forget(kept);
            throw block.corrupt("the receipt of entry " + sequence + " is not valid: " + e.getMessage());
        }
        return receipt;
    }

    /** Reads entries as a proof of state shows them. For one thread. */
    public final class Entries {
        private @Nullable LedgerBlock last;

        Entries() {}

        /** The entry with a sequence. Leaves out the value if a visible entry has erased it. */
        public StateProof.Entry at(long sequence) throws IOException {
            // A list may touch a thousand blocks, so only its first one goes into the cache.
            LedgerBlock block = last == null
                    ? blocks.of(sequence).block()
                    : last.holds(sequence) ? last : ledger.bodyOfSequence(sequence);
            last = block;
            int index = (int) (sequence - block.header().firstSequence());
            StoredValue value = value(block, index, block.leaf(index), sequence);
            return new StateProof.Entry(
                    block.leafBytes(index), value == null ? null : value.value(), value == null ? null : value.salt());
        }
    }

    private void checkOurs(Checkpoint checkpoint) throws IOException {
        LedgerTree tree = ledger.tree();
        boolean ours =
                Objects.equals(open.ledger().ledgerId(), checkpoint.origin().ledgerId());
        Hash root = ours && checkpoint.treeSize() <= tree.size() ? tree.rootAt(checkpoint.treeSize()) : null;
        if (!Objects.equals(root, checkpoint.root())) {
            throw new IllegalArgumentException("the checkpoint of " + checkpoint.treeSize() + " blocks of "
                    + checkpoint.origin() + " does not match this ledger, which has " + tree.size()
                    + " blocks: expected root " + root + ", found " + checkpoint.root());
        }
    }

    /** The value, or null if the receipt has none: for a delete, an erased value, or a withheld one. */
    private @Nullable StoredValue value(LedgerBlock block, int index, EntryLeaf leaf, long sequence)
            throws IOException {
        boolean withheld = leaf.table().isWithheld();
        if (leaf.kind() == EntryLeaf.KIND_DELETE || withheld || (leaf.saltLength() > 0 && isErased(sequence))) {
            return null;
        }
        ValueLocation place = block.valuePlace(index);
        try {
            StoredValue value = place == null ? block.value(index) : ledger.value(place);
            if (!value.isErased()) {
                return value;
            }
        } catch (CorruptionException e) {
            if (leaf.saltLength() == 0 || !isErasedByNow(sequence)) {
                throw e;
            }
        }
        // The value may have been overwritten between the two checks.
        if (isErasedByNow(sequence)) {
            return null;
        }
        throw block.erasedWithoutEntry(index);
    }

    private boolean isErased(long sequence) throws IOException {
        return open.isErased(sequence);
    }

    /** As {@link #isErased}, also if another process has erased the value. */
    private boolean isErasedByNow(long sequence) throws IOException {
        open.refresh();
        return isErased(sequence);
    }

    /**
     * Proves that the tree of the first {@code from} blocks is a prefix of the tree of the first {@code to} blocks.
     *
     * @throws IllegalArgumentException unless 0 &lt;= from &lt;= to, and the ledger has at least {@code to} blocks
     * @throws CorruptionException if the tree's files are damaged
     * @throws IOException if the tree is not available ({@link LedgerTree#failure})
     */
    public ConsistencyProof consistency(long from, long to) throws IOException {
        return new ConsistencyProof(from, to, ledger.tree().consistencyPath(from, to));
    }
}
