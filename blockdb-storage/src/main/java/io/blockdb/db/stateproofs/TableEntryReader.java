package io.blockdb.db.stateproofs;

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
    /** A step ends after this many entries of all tables. That limits the files that one merge reads. */
    private static final long STEP_ENTRIES_MAX = 48L * RunMerger.LARGE;

    /** At most about this many bytes of positions are sorted in memory. */
    private static final long SORTED_BYTES_MAX = 4 << 20;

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
        long entriesMax = old.point().entries() + STEP_ENTRIES_MAX;
        RunSet runSet = old.retain();
        try (LedgerCursor cursor = cursor(old.point(), blocks)) {
            List<Leaf> added = new ArrayList<>();
            long changedAt = old.changedAt();
            long bytes = 0;
            while (cursor.point().blocks() < blocks && cursor.point().entries() < entriesMax) {
                // A part that ends with a large run leaves few small ones, which would be merged again.
                if (runSet.entries() % RunMerger.LARGE + added.size() >= RunMerger.LARGE || bytes >= SORTED_BYTES_MAX) {
                    RunSet before = runSet;
                    runSet = new RunSet(merges.append(before, added, known), cursor.point(), changedAt);
                    before.release();
                    added.clear();
                    bytes = 0;
                }
                for (Leaf record : records(next(cursor))) {
                    added.add(record);
                    bytes += record.position().length;
                    changedAt = cursor.point().blocks();
                }
            }
            return changedAt == old.changedAt()
                    ? old.retain().at(cursor.point())
                    : new RunSet(merges.grow(runSet, added, known), cursor.point(), changedAt);
        } finally {
            runSet.release();
        }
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
