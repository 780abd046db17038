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
 * Reads the entries of one proved table from the ledger, and merges them into a {@link RunSet}. Runs contain no values,
 * so erasures do not affect them.
 *
 * <p>Threading: not thread-safe.
 */
record TableEntryReader(TableScanner scanner, TableName table, RunMerger merger) {
    /**
     * A call of {@link #step} ends after this many of the table's entries. This limits the number of files that one
     * merge reads.
     */
    private static final long STEP_ENTRIES_MAX = 48L * RunMerger.LARGE;

    /**
     * A call of {@link #step} also ends after about this many bytes of the ledger, so that other tables are not
     * starved.
     */
    private static final long STEP_BYTES_MAX = 512 << 20;

    /** The approximate limit, in bytes, for the record positions that are sorted in memory at once. */
    private static final long SORTED_BYTES_MAX = 4 << 20;

    private TableScanner.Part read(LedgerPoint from, LedgerPoint end) throws IOException {
        merger.checkRunning();
        return scanner.read(table, from.entries(), end);
    }

    /**
     * Returns the runs after adding a bounded number of further blocks to {@code old}. The caller must release both the
     * result and the old runs.
     *
     * @param blocks the block count at which to stop at the latest
     * @param reusable other runs of this table, which are reused if their span matches
     */
    RunSet step(RunSet old, long blocks, List<SortedRun> reusable) throws IOException {
        return step(old, blocks, reusable, passed -> {});
    }

    /**
     * Extends the runs like {@link #step(RunSet, long, List)}, and reports its progress.
     *
     * @param progress receives the ledger sequence up to which the scan has advanced
     */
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
                // Sort as soon as a large run is complete, which leaves few small runs that must be merged again.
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

    /**
     * Returns the start of the first block at or after {@code from} that contains an entry of the table, or the end of
     * the first {@code blocks} blocks if that is earlier.
     */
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
