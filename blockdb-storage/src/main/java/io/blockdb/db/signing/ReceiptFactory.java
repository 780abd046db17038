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
 * Creates receipts (inclusion proofs of entries) and consistency proofs from the ledger and its Merkle tree. Each
 * receipt is verified as a client would verify it before it is returned. Only the checkpoint's signature is not
 * verified again.
 *
 * <p>If the caller supplies an entry's key, the leaf comes from {@link IndexedEntries} and its path from the
 * {@link EntryHashFile}. Whenever that yields no valid proof, the entry's block is read instead. Both ways produce the
 * same bytes.
 *
 * <p>Threading: thread-safe, also concurrently with writes.
 */
public final class ReceiptFactory {
    private final OpenLedger open;
    private final Ledger ledger;
    final ReceiptBlockCache blocks;

    private final BlockSummaries summaries;
    private final EntryHashFile hashes;
    private final IndexedEntries indexed;

    /**
     * The author of the last entry that a state proof read from its block. It serves as a guess when an entry's author
     * is not cached, since many tables have one writer. The entry's hash shows whether the guess was right.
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
     * Returns the receipt of an entry under a checkpoint of this ledger. The receipt omits the value if its erasure is
     * visible to readers.
     *
     * @param covering a checkpoint that covers the entry's block
     * @throws IllegalArgumentException if the ledger has no such entry, or if the checkpoint does not cover it or
     *     belongs to another ledger
     * @throws CorruptionException if the block or the tree is corrupt, so that the receipt would be invalid
     * @throws IOException if a read fails, or the tree is not available ({@link LedgerTree#failure})
     */
    public Receipt of(long sequence, Checkpoint covering) throws IOException {
        return of(sequence, covering, true);
    }

    Receipt of(long sequence, Checkpoint covering, boolean withValue) throws IOException {
        requirePrefixOfLedger(covering);
        return fromBlock(blocks.of(sequence), sequence, covering, withValue);
    }

    /**
     * Returns the same receipt as {@link #of(long, Checkpoint)}, usually without reading the entry's block. The table
     * and key are only hints for the index lookup: wrong ones do not change the result.
     */
    Receipt of(TableName table, byte[] key, long sequence, Checkpoint covering) throws IOException {
        requirePrefixOfLedger(covering);
        ReceiptBlockCache.CachedBlock cached = blocks.find(sequence);
        if (cached == null) {
            Receipt receipt = fromIndex(table, key, sequence, covering);
            if (receipt != null) {
                return receipt;
            }
            cached = blocks.of(sequence);
            if (cached.block().entryCount() >= EntryHashFile.BLOCK_ENTRIES_MIN) {
                summaries.remember(cached.block(), sequence);
            }
        }
        return fromBlock(cached, sequence, covering, true);
    }

    /**
     * Builds a receipt from the index and the hash file. Returns null if that yields no valid receipt, so that the
     * block must be read.
     */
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

    private Receipt fromBlock(
            ReceiptBlockCache.CachedBlock cached, long sequence, Checkpoint covering, boolean withValue)
            throws IOException {
        LedgerBlock block = cached.block();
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
                cached.tree().path(block, index),
                block.headerBytes(),
                blockPath,
                covering.note());
        try {
            return verified(height, covering, withBlockPath);
        } catch (ProofException e) {
            blocks.forget(cached);
            throw block.corrupt("the receipt of entry " + sequence + " is not valid: " + e.getMessage());
        }
    }

    /**
     * Builds a receipt with the inclusion path of the block at {@code height}, and verifies it against the checkpoint.
     */
    private Receipt verified(long height, Checkpoint covering, Function<List<Hash>, Receipt> withBlockPath)
            throws IOException, ProofException {
        Receipt receipt = withBlockPath.apply(ledger.tree().unverifiedInclusionPath(height, covering.treeSize()));
        try {
            ReceiptVerifier.verifyUnder(receipt, covering);
        } catch (ProofException perhapsInTheTree) {
            // Retry with a checked path. If the ledger's stored tree is corrupt, that check locates the corruption and
            // starts a rebuild.
            receipt = withBlockPath.apply(ledger.tree().inclusionPath(height, covering.treeSize()));
            ReceiptVerifier.verifyUnder(receipt, covering);
        }
        return receipt;
    }

    /**
     * Loads the entries that one state proof includes, from the index where possible, and otherwise from their blocks.
     * Not thread-safe.
     */
    public final class Entries {
        /**
         * After this many consecutive sequences, the next entries are probably in the same block, so reading the block
         * is cheaper than more index lookups.
         */
        private static final int CONSECUTIVE_BEFORE_BLOCK = 32;

        private @Nullable LedgerBlock last;
        private long previous = -1;
        private int consecutive;

        Entries() {}

        /**
         * Returns the entry with this sequence. The value is omitted if its erasure is visible to readers.
         *
         * @param key the entry's key; null if the caller does not know it
         * @param hash the entry's hash according to the table's sorted runs
         */
        public StateProof.Entry at(TableName table, byte @Nullable [] key, long sequence, Hash hash)
                throws IOException {
            consecutive = sequence == previous + 1 ? consecutive + 1 : 0;
            previous = sequence;
            if (last != null && last.holds(sequence)) {
                return entryOf(last, sequence);
            }
            ReceiptBlockCache.CachedBlock cached = blocks.find(sequence);
            if (cached != null) {
                return entryOf(cached.block(), sequence);
            }
            if (key != null && consecutive < CONSECUTIVE_BEFORE_BLOCK) {
                BlockSummaries.Summary summary = summaries.summaryOf(sequence);
                StateProof.Entry entry =
                        indexed.rebuild(table, key, sequence, summary == null ? likelyAuthor : summary.author(), hash);
                if (entry != null) {
                    return entry;
                }
            }
            // A range proof may touch a thousand blocks, so only the first block read goes into the cache.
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

    private void requirePrefixOfLedger(Checkpoint checkpoint) throws IOException {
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

    /**
     * Returns the value to include in a proof. Returns null for a delete, an erased value, or a table whose values are
     * withheld.
     */
    private @Nullable StoredValue value(LedgerBlock block, int index, EntryLeaf leaf, long sequence)
            throws IOException {
        boolean withheld = leaf.table().isWithheld();
        if (leaf.kind() == EntryLeaf.KIND_DELETE || withheld || (leaf.saltLength() > 0 && isErased(sequence))) {
            return null;
        }
        ValueLocation location = block.valuePlace(index);
        try {
            StoredValue value = location == null ? block.value(index) : ledger.value(location);
            if (!value.isErased()) {
                return value;
            }
        } catch (CorruptionException e) {
            if (leaf.saltLength() == 0 || !isErasedByNow(sequence)) {
                throw e;
            }
        }
        // The value is missing or corrupt, but it may have been erased and overwritten since the first erasure check.
        if (isErasedByNow(sequence)) {
            return null;
        }
        throw block.erasedWithoutEntry(index);
    }

    private boolean isErased(long sequence) throws IOException {
        return open.isErased(sequence);
    }

    /**
     * Returns whether a value is erased, after loading any entries that the writing process has appended if this
     * database is read-only.
     */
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
