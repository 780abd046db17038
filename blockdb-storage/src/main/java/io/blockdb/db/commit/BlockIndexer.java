package io.blockdb.db.commit;

import io.blockdb.db.Planned;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.rules.VerifiedBlock;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import java.util.List;

/**
 * Inserts the entries of a block into the index, right after the block was appended to the ledger.
 *
 * <p>Threading: confined to the thread that holds the commit lock.
 */
final class BlockIndexer {
    private final LsmIndex index;
    private final Ledger ledger;

    BlockIndexer(LsmIndex index, Ledger ledger) {
        this.index = index;
        this.ledger = ledger;
    }

    /** Indexes the entries of a block that this replica has built from a proposal. */
    void add(List<Planned> planned, Ledger.AppendResult appended, List<BlockEntry> entries) {
        long firstSequence = appended.header().firstSequence();
        for (int i = 0; i < planned.size(); i++) {
            Planned entry = planned.get(i);
            index.prefetch(planned, i);
            index.insert(
                    entry.table(),
                    entry.key(),
                    0,
                    entry.key().length,
                    firstSequence + i,
                    entry.kind(),
                    entry.expiresAt(),
                    entry.value(),
                    ledger.appendedValuePlace(appended, i, entries.get(i)));
        }
        if (index.deadRanges().inUse()) {
            for (Planned entry : planned) {
                index.deadRanges().inserted(entry.table(), entry.key());
            }
        }
    }

    /**
     * Indexes the entries of a block that was copied from another replica. A value that was erased there is missing
     * from the block, and is reported to the erasure queue.
     */
    void add(VerifiedBlock block, Ledger.AppendResult appended) {
        int entries = block.entries().size();
        for (int i = 0; i < entries; i++) {
            if (block.entries().get(i).value().isErased()) {
                index.erasures().lacks(block.header().firstSequence() + i);
            }
        }
        for (int i = 0; i < entries; i++) {
            EntryLeaf leaf = block.leaf(i);
            StoredValue value = block.entries().get(i).value();
            byte[] key = leaf.key();
            index.insert(
                    leaf.table(),
                    key,
                    0,
                    key.length,
                    block.header().firstSequence() + i,
                    leaf.kind(),
                    leaf.expiresAt(),
                    value.isErased() ? new byte[0] : value.value(),
                    ledger.appendedValuePlace(appended, i, block.entries().get(i)));
        }
        if (index.deadRanges().inUse()) {
            for (int i = 0; i < entries; i++) {
                EntryLeaf leaf = block.leaf(i);
                index.deadRanges().inserted(leaf.table(), leaf.key());
            }
        }
    }
}
