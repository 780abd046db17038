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
 * Reads a whole ledger and checks it: the chain, the roots of the entries, the digests of all values, and whether an
 * entry of {@code _erasures} explains each missing value. Uses constant memory, apart from a few bits for each erasure.
 * Also finds the root of the tree at one size, and the keys that the ledger names.
 *
 * <p>Threading: one thread.
 */
public final class LedgerIntegrityCheck {
    private final MerkleTree tree = new MerkleTree();
    private final SignatureAudit signatures;
    private final MissingValueCheck values = new MissingValueCheck();
    private final long treeSize;
    private @Nullable Hash root;

    /** @param treeSize size of the tree for {@link #root} */
    public LedgerIntegrityCheck(long treeSize) {
        this(treeSize, new SignatureAudit(List.of()));
    }

    /** @param signatures gets the keys and the roots */
    public LedgerIntegrityCheck(long treeSize, SignatureAudit signatures) {
        this.signatures = signatures;
        this.treeSize = treeSize;
        this.root = treeSize == 0 ? MerkleTree.EMPTY_ROOT : null;
    }

    /**
     * Reads and checks the ledger.
     *
     * @param progress receives the number of bytes read
     * @throws CorruptionException if there is any damage
     */
    public void run(Ledger ledger, LongConsumer progress) throws IOException {
        run(ledger, Long.MAX_VALUE, progress);
    }

    /** Likewise, for the first blocks. */
    void run(Ledger ledger, long blocks, LongConsumer progress) throws IOException {
        try (LedgerCursor cursor = ledger.blocksFrom(Ledger.GENESIS)) {
            for (LedgerBlock block; tree.size() < blocks && (block = cursor.next()) != null; ) {
                block.checkEntriesRoot();
                values.block(block);
                for (int i = 0; i < block.entryCount(); i++) {
                    key(block, i);
                }
                tree.append(block.hash());
                signatures.grown(tree);
                if (tree.size() == treeSize) {
                    root = tree.root();
                }
                progress.accept(block.frameLength());
            }
        }
        CorruptionException damage = ledger.damage();
        if (damage != null) {
            throw damage;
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

    private void key(LedgerBlock block, int index) throws IOException {
        EntryLeaf leaf = block.leaf(index);
        if (leaf.kind() == EntryLeaf.KIND_PUT && leaf.table().equals(SystemTables.KEYS)) {
            VerifierKey key = KeysTable.parse(block.value(index).value()).key();
            signatures.named(key, block.header().height());
        }
    }

    /** The root of the tree at the requested size, or null if the ledger is shorter. */
    public @Nullable Hash root() {
        return root;
    }

    /** The keys that the ledger names, including retired ones. */
    public List<VerifierKey> keys() {
        return signatures.keys();
    }

    /** Number of erased values. Opening the database overwrites those that still exist. */
    public long erased() {
        return values.erased();
    }
}
