package io.blockdb.db.signing;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerTree;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.StateProof;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Creates receipts and consistency proofs from the ledger and its tree. Each receipt is checked in the same way as its
 * holder will do it. Only the signature is not checked again; that happened when the checkpoint was made.
 *
 * <p>If the caller knows an entry's key, the leaf comes from {@link IndexedEntries} and its path from the
 * {@link EntryHashFile}. Whenever that does not yield a valid proof, the block is read. Both ways give the same bytes.
 *
 * <p>Threading: any thread, while others write.
 */
public final class ReceiptFactory {
    private final OpenLedger open;
    private final Ledger ledger;
    final ReceiptBlockCache blocks;

    private final BlockSummaries summaries;
    private final EntryHashFile hashes;
    private final IndexedEntries indexed;

    /**
     * The author of the last entry that a state proof read from its block. It is the guess for an entry without a
     * summary, which the hash of the entry confirms or refutes. Many tables have one writer.
     */
    private volatile String likelyAuthor = "";

    ReceiptFactory(OpenLedger open, BlockSummaries summaries, EntryHashFile hashes) {
        this.open = open;
        this.ledger = open.ledger();
        this.blocks = new ReceiptBlockCache(ledger, hashes);
        this.summaries = summaries;
        this.hashes = hashes;
        this.indexed = new IndexedEntries(open);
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
        return fromBlock(blocks.of(sequence), sequence, covering, withValue);
    }

    /**
     * As {@link #of(long, Checkpoint)}, but usually faster. Table and key are only hints: wrong ones do not change the
     * result.
     */
    Receipt of(TableName table, byte[] key, long sequence, Checkpoint covering) throws IOException {
        checkOurs(covering);
        ReceiptBlockCache.CachedBlock kept = blocks.find(sequence);
        if (kept == null) {
            Receipt receipt = fromIndex(table, key, sequence, covering);
            if (receipt != null) {
                return receipt;
            }
            kept = blocks.of(sequence);
            if (kept.block().entryCount() >= EntryHashFile.BLOCK_ENTRIES_MIN) {
                summaries.remember(kept.block(), sequence);
            }
        }
        return fromBlock(kept, sequence, covering, true);
    }

    /** Returns null if the block must be read. */
    private @Nullable Receipt fromIndex(TableName table, byte[] key, long sequence, Checkpoint covering)
            throws IOException {
        BlockSummaries.Summary summary = summaries.summaryOf(sequence);
        if (summary == null || summary.block().height() >= covering.treeSize()) {
            return null;
        }
        BlockInfo block = summary.block();
        int index = (int) (sequence - block.firstSequence());
        EntryHashFile.Branch branch = hashes.read(block.firstSequence(), block.entryCount(), index);
        if (branch == null) {
            return null;
        }
        StateProof.Entry entry = indexed.rebuild(table, key, sequence, summary.author(), branch.leaf());
        if (entry == null) {
            return null;
        }
        BlockHeader header = new BlockHeader(
                block.entryCount(),
                block.height(),
                block.firstSequence(),
                block.timestamp(),
                covering.origin().ledgerId(),
                block.previousHash(),
                branch.root());
        try {
            return verified(
                    block.height(),
                    covering,
                    blockPath -> new Receipt(
                            table.toString(),
                            key.clone(),
                            entry.value(),
                            entry.salt(),
                            sequence,
                            block.height(),
                            entry.leaf(),
                            index,
                            branch.path(),
                            header.encode(),
                            blockPath,
                            covering.note()));
        } catch (ProofException staleHashes) {
            return null;
        }
    }

    private Receipt fromBlock(ReceiptBlockCache.CachedBlock kept, long sequence, Checkpoint covering, boolean withValue)
            throws IOException {
        LedgerBlock block = kept.block();
        long height = block.header().height();
        if (height >= covering.treeSize()) {
            throw new IllegalArgumentException("entry " + sequence + " is in block " + height
                    + ", the checkpoint covers the first " + covering.treeSize() + " blocks");
        }
        int index = (int) (sequence - block.header().firstSequence());
        EntryLeaf leaf = block.leaf(index);
        StoredValue value = withValue ? value(block, index, leaf, sequence) : null;
        Function<List<Hash>, Receipt> withBlockPath = blockPath -> new Receipt(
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
                blockPath,
                covering.note());
        try {
            return verified(height, covering, withBlockPath);
        } catch (ProofException e) {
            blocks.forget(kept);
            throw block.corrupt("the receipt of entry " + sequence + " is not valid: " + e.getMessage());
        }
    }

    /** Completes a receipt with the path of its block, and verifies it. */
    private Receipt verified(long height, Checkpoint covering, Function<List<Hash>, Receipt> withBlockPath)
            throws IOException, ProofException {
        Receipt receipt = withBlockPath.apply(ledger.tree().unverifiedInclusionPath(height, covering.treeSize()));
        try {
            ReceiptVerifier.verifyUnder(receipt, covering);
        } catch (ProofException perhapsInTheTree) {
            // If the ledger tree is at fault, its own check locates the corruption and starts the rebuild.
            receipt = withBlockPath.apply(ledger.tree().inclusionPath(height, covering.treeSize()));
            ReceiptVerifier.verifyUnder(receipt, covering);
        }
        return receipt;
    }

    /** Reads entries as a state proof shows them. For one thread. */
    public final class Entries {
        /**
         * After this many consecutive sequences, the list probably continues in the same block, so reading that pays
         * off.
         */
        private static final int CONSECUTIVE_BEFORE_BLOCK = 32;

        private @Nullable LedgerBlock last;
        private long previous = -1;
        private int consecutive;

        Entries() {}

        /**
         * The entry with a sequence. Leaves out the value if a visible entry has erased it.
         *
         * @param key null if the caller does not know it
         * @param hash of the entry, according to the state tree
         */
        public StateProof.Entry at(TableName table, byte @Nullable [] key, long sequence, Hash hash)
                throws IOException {
            consecutive = sequence == previous + 1 ? consecutive + 1 : 0;
            previous = sequence;
            if (last != null && last.holds(sequence)) {
                return entryOf(last, sequence);
            }
            ReceiptBlockCache.CachedBlock kept = blocks.find(sequence);
            if (kept != null) {
                return entryOf(kept.block(), sequence);
            }
            if (key != null && consecutive < CONSECUTIVE_BEFORE_BLOCK) {
                BlockSummaries.Summary summary = summaries.summaryOf(sequence);
                StateProof.Entry entry =
                        indexed.rebuild(table, key, sequence, summary == null ? likelyAuthor : summary.author(), hash);
                if (entry != null) {
                    return entry;
                }
            }
            // A list may touch a thousand blocks, so only its first one goes into the cache.
            LedgerBlock block = last == null ? blocks.of(sequence).block() : ledger.bodyOfSequence(sequence);
            last = block;
            summaries.remember(block, sequence);
            likelyAuthor = block.leaf((int) (sequence - block.header().firstSequence()))
                    .author();
            return entryOf(block, sequence);
        }

        private StateProof.Entry entryOf(LedgerBlock block, long sequence) throws IOException {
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
