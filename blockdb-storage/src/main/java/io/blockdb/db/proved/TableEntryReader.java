package io.blockdb.db.proved;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.StateSearch.Leaf;
import io.blockdb.proof.StateTree;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Reads the entries of one table from the ledger, and adds them to a forest. It needs no value, so erasures do not
 * concern it.
 *
 * <p>Threading: one thread at a time.
 */
record TableEntryReader(Ledger ledger, TableName table, RunMerger merges) {
    /** A step ends after this many entries of all tables. */
    private static final long STEP_ENTRIES_MAX = 1 << 20;

    /** A step ends after this many bytes of positions. */
    private static final long STEP_BYTES_MAX = 4 << 20;

    /** So few blocks are read with a small buffer. */
    private static final long FEW_BLOCKS = 4;

    private LedgerCursor cursor(LedgerPoint from, long blocks) {
        LedgerCursor cursor = ledger.blocksFrom(from);
        return blocks - from.blocks() <= FEW_BLOCKS ? cursor.fewBlocks() : cursor;
    }

    private LedgerBlock next(LedgerCursor cursor) throws IOException {
        merges.checkRunning();
        return Objects.requireNonNull(cursor.next(), "the ledger ends before a block that was applied");
    }

    /**
     * Adds some of the blocks that a forest lacks. The caller releases both the result and the old forest.
     *
     * @param blocks where to end at the latest
     * @param known as for {@link RunMerger#grow}
     */
    RunSet step(RunSet old, long blocks, List<SortedRun> known) throws IOException {
        List<Leaf> added = new ArrayList<>();
        long changedAt = old.changedAt();
        // A step that ends with a large run leaves few small ones, which would be merged again.
        long wanted = RunMerger.LARGE - old.entries() % RunMerger.LARGE;
        long bytes = 0;
        LedgerPoint end;
        try (LedgerCursor cursor = cursor(old.point(), blocks)) {
            while (cursor.point().blocks() < blocks
                    && added.size() < wanted
                    && bytes < STEP_BYTES_MAX
                    && cursor.point().entries() - old.point().entries() < STEP_ENTRIES_MAX) {
                for (Leaf record : records(next(cursor))) {
                    added.add(record);
                    bytes += record.position().length;
                    changedAt = cursor.point().blocks();
                }
            }
            end = cursor.point();
        }
        return added.isEmpty() ? old.retain().at(end) : new RunSet(merges.grow(old, added, known), end, changedAt);
    }

    private List<Leaf> records(LedgerBlock block) throws CorruptionException {
        List<Leaf> records = new ArrayList<>();
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            if (leaf.isOf(table)) {
                byte[] position = StateTree.position(
                        leaf.key(), block.header().height(), block.header().firstSequence() + i);
                records.add(new Leaf(position, leaf.hash().toBytes()));
            }
        }
        if (!records.isEmpty()) {
            block.checkEntriesRoot();
        }
        return records;
    }

    /** The point before the first block with an entry of the table, or after this many blocks if that is earlier. */
    LedgerPoint unchangedUntil(LedgerPoint from, long blocks) throws IOException {
        LedgerPoint point = from;
        try (LedgerCursor cursor = cursor(from, blocks)) {
            while (point.blocks() < blocks && !hasEntry(next(cursor))) {
                point = cursor.point();
            }
        }
        return point;
    }

    private boolean hasEntry(LedgerBlock block) throws CorruptionException {
        for (int i = 0; i < block.entryCount(); i++) {
            if (block.leaf(i).isOf(table)) {
                return true;
            }
        }
        return false;
    }
}
