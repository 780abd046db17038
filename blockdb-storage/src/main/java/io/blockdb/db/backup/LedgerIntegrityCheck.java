package io.blockdb.db.backup;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.KeysTable;
import io.blockdb.io.SequenceSet;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.MissingValueCheck;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and verifies a whole ledger: the hash chain, each block's Merkle root, the digests of all values, and that each
 * missing value has an entry in {@code _erasures}. Also computes the ledger's Merkle root at one tree size, and
 * collects its public keys. Uses constant memory, apart from a few bits for each erasure.
 *
 * <p>Not thread-safe.
 */
public final class LedgerIntegrityCheck {
    private final MerkleTree tree = new MerkleTree();
    private final SignatureAudit signatures;
    private final MissingValueCheck values = new MissingValueCheck();
    private final long treeSize;
    private @Nullable Hash root;

    /**
     * Creates a check without trusted keys.
     *
     * @param treeSize the block count for which {@link #root()} is computed
     */
    public LedgerIntegrityCheck(long treeSize) {
        this(treeSize, new SignatureAudit(List.of()));
    }

    /**
     * Creates a check that also feeds a signature audit.
     *
     * @param treeSize the block count for which {@link #root()} is computed
     * @param signatures receives the ledger's public keys, and its Merkle tree after each block
     */
    public LedgerIntegrityCheck(long treeSize, SignatureAudit signatures) {
        this.signatures = signatures;
        this.treeSize = treeSize;
        this.root = treeSize == 0 ? MerkleTree.EMPTY_ROOT : null;
    }

    /**
     * Reads and verifies the whole ledger.
     *
     * @param progress receives the size in bytes of each block read
     * @throws CorruptionException if the ledger is corrupt
     */
    public void run(Ledger ledger, LongConsumer progress) throws IOException {
        run(ledger, Long.MAX_VALUE, progress);
    }

    /** Reads and verifies at most the first {@code blocks} blocks of the ledger. */
    void run(Ledger ledger, long blocks, LongConsumer progress) throws IOException {
        try (LedgerCursor cursor = ledger.blocksFrom(Ledger.GENESIS)) {
            for (LedgerBlock block; tree.size() < blocks && (block = cursor.next()) != null; ) {
                block.checkEntriesRoot();
                values.block(block);
                for (int i = 0; i < block.entryCount(); i++) {
                    collectKey(block, i);
                }
                tree.append(block.hash());
                signatures.grown(tree);
                if (tree.size() == treeSize) {
                    root = tree.root();
                }
                progress.accept(block.frameLength());
            }
        }
        CorruptionException corruption = ledger.damage();
        if (corruption != null) {
            throw corruption;
        }
        SequenceSet unexplained = values.unexplained();
        if (!unexplained.isEmpty()) {
            throw new CorruptionException(
                    "ledger/",
                    0,
                    0,
                    "the values of sequences " + unexplained + " are missing, but no entry erases them");
        }
    }

    private void collectKey(LedgerBlock block, int index) throws IOException {
        EntryLeaf leaf = block.leaf(index);
        if (leaf.kind() == EntryLeaf.KIND_PUT && leaf.table().equals(SystemTables.KEYS)) {
            VerifierKey key = KeysTable.parse(block.value(index).value()).key();
            signatures.named(key, block.header().height());
        }
    }

    /** Returns the Merkle root at the requested tree size, or null if the ledger is shorter. */
    public @Nullable Hash root() {
        return root;
    }

    /** Returns the public keys recorded in the ledger, including retired ones. */
    public List<VerifierKey> keys() {
        return signatures.keys();
    }

    /**
     * Returns the number of erased values, including those whose bytes are still present. Opening the database
     * overwrites such bytes.
     */
    public long erased() {
        return values.erased();
    }
}
