package io.blockdb.db.stateproofs;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.index.TableEntry;
import io.blockdb.db.index.TableScanner;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.StateSearch.Leaf;
import io.blockdb.proof.StateTree;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Reads the entries of one table from the ledger, and adds them to a {@link RunSet}. It needs no value, so erasures do
 * not concern it.
 *
 * <p>Threading: one thread at a time.
 */
record TableEntryReader(TableScanner scanner, TableName table, RunMerger merger) {
    /** A step ends after this many entries of the table. That limits the files that one merge reads. */
    private static final long STEP_ENTRIES_MAX = 48L * RunMerger.LARGE;

    /** A step also ends after about this much of the ledger, so that other tables get their turn. */
    private static final long STEP_BYTES_MAX = 512 << 20;

    /** At most about this many bytes of positions are sorted in memory. */
    private static final long SORTED_BYTES_MAX = 4 << 20;

    private TableScanner.Part read(LedgerPoint from, LedgerPoint end) throws IOException {
        merger.checkRunning();
        return scanner.read(table, from.entries(), end);
    }

    /**
     * Adds some of the blocks that some runs lack. The caller releases both the result and the old runs.
     *
     * @param blocks where to end at the latest
     * @param reusable as for {@link RunMerger#grow}
     */
    RunSet step(RunSet old, long blocks, List<SortedRun> reusable) throws IOException {
        return step(old, blocks, reusable, passed -> {});
    }

    /** @param progress gets the number of the ledger's entries that the step has passed */
    RunSet step(RunSet old, long blocks, List<SortedRun> reusable, LongConsumer progress) throws IOException {
        LedgerPoint end = scanner.pointAt(blocks);
        LedgerPoint point = old.point();
        RunSet runSet = old.retain();
        try {
            List<Leaf> added = new ArrayList<>();
            long changedAt = old.changedAt();
            long addedBytes = 0;
            long readEntries = 0;
            long readBytes = 0;
            while (point.blocks() < blocks && readEntries < STEP_ENTRIES_MAX && readBytes < STEP_BYTES_MAX) {
                // A part that ends with a large run leaves few small ones, which would be merged again.
                if (runSet.entries() % RunMerger.LARGE + added.size() >= RunMerger.LARGE
                        || addedBytes >= SORTED_BYTES_MAX) {
                    RunSet before = runSet;
                    runSet = new RunSet(merger.append(before, added, reusable), point, changedAt);
                    before.release();
                    added.clear();
                    addedBytes = 0;
                }
                progress.accept(point.entries());
                TableScanner.Part part = read(point, end);
                for (TableEntry entry : part.entries()) {
                    EntryLeaf leaf = entry.checkedLeaf();
                    byte[] position =
                            StateTree.position(leaf.key(), entry.header().height(), entry.sequence());
                    added.add(new Leaf(position, entry.checkedHash()));
                    addedBytes += position.length;
                    changedAt = entry.header().height() + 1;
                }
                readEntries += part.entries().size();
                readBytes += part.bytes();
                point = part.end();
            }
            return changedAt == old.changedAt()
                    ? old.retain().at(point)
                    : new RunSet(merger.grow(runSet, added, reusable), point, changedAt);
        } finally {
            runSet.release();
        }
    }

    /** The point before the first block with an entry of the table, or after this many blocks if that is earlier. */
    LedgerPoint unchangedUntil(LedgerPoint from, long blocks) throws IOException {
        LedgerPoint end = scanner.pointAt(blocks);
        LedgerPoint point = from;
        while (point.blocks() < blocks) {
            TableScanner.Part part = read(point, end);
            if (!part.entries().isEmpty()) {
                long height = part.entries().get(0).header().height();
                return height == point.blocks() ? point : scanner.pointAt(height);
            }
            point = part.end();
        }
        return point;
    }
}
