package io.blockdb.db.rules;

import io.blockdb.db.format.SystemTables;
import io.blockdb.io.SequenceSet;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Determines which values are erased by scanning the whole ledger once, on first use. A read-only database uses this
 * when its index is too far behind the ledger to be read.
 *
 * <p>Threading: not thread-safe.
 */
public final class ScannedErasures implements ErasedValues {
    private final Ledger ledger;
    private @Nullable SequenceSet erased;

    public ScannedErasures(Ledger ledger) {
        this.ledger = ledger;
    }

    @Override
    public boolean isErased(long sequence) throws IOException {
        SequenceSet known = erased;
        if (known == null) {
            known = scan();
            erased = known;
        }
        return known.contains(sequence);
    }

    private SequenceSet scan() throws IOException {
        SequenceSet found = new SequenceSet();
        try (LedgerCursor blocks = ledger.blocksFrom(Ledger.GENESIS)) {
            for (LedgerBlock block; (block = blocks.next()) != null; ) {
                for (int i = 0; i < block.entryCount(); i++) {
                    EntryLeaf leaf = block.leaf(i);
                    if (leaf.isOf(SystemTables.ERASURES)) {
                        byte[] key = leaf.key();
                        long sequence = SystemTables.erasedSequence(key, 0, key.length);
                        if (sequence >= 0) {
                            found.add(sequence);
                        }
                    }
                }
            }
        }
        return found;
    }
}
