package io.blockdb.db.state;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.TableInfo;
import io.blockdb.db.index.TableScanner;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.evidence.EntryCount;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;

/**
 * Counts the entries of a table in a range of blocks. Each call scans a bounded number of bytes, and a repeated call
 * resumes where the last one stopped. Blocks are immutable, so partial counts stay valid.
 *
 * <p>Threading: thread-safe. Long counts run one at a time, and short counts do not wait for them.
 */
public final class EntryCounter {
    /**
     * The default number of ledger bytes that one call scans. This takes a few seconds, so a member responds before
     * another member's request times out.
     */
    public static final long BYTES_PER_CALL = 256 << 20;

    /** The number of ledger bytes up to which a count is short, and runs without waiting for other counts. */
    public static final long SHORT_BYTES = 8 << 20;

    private static final int PARTIAL_COUNTS_MAX = 64;

    private final LedgerState state;
    private final long bytesPerCall;
    private final Deque<Progress> partialCounts = new ArrayDeque<>();

    /**
     * A partial count: the table has {@code entries} entries from the sequence {@code first} (inclusive) to
     * {@code reached} (exclusive).
     */
    private record Progress(TableName table, long first, long reached, long entries) {}

    public EntryCounter(LedgerState state, long bytesPerCall) {
        this.state = state;
        this.bytesPerCall = bytesPerCall;
    }

    /**
     * Returns the number of a table's entries in the blocks from height {@code start} (inclusive) to {@code end}
     * (exclusive).
     *
     * @throws CheckpointPendingException if the scan is unfinished; call again to resume it
     */
    public long count(TableName table, long start, long end) throws IOException {
        long blocks = state.published().blocks();
        if (start < 1 || start > end || end > blocks) {
            throw new IllegalArgumentException(
                    "a ledger of " + blocks + " blocks has no period from block " + start + " to before " + end);
        }
        TableScanner scanner = state.scanner();
        long first = scanner.pointAt(start).entries();
        LedgerPoint goal = scanner.pointAt(end);
        Progress progress = read(new Progress(table, first, first, 0), goal, Math.min(bytesPerCall, SHORT_BYTES));
        return progress.reached < goal.entries() ? countLong(table, first, goal) : progress.entries;
    }

    private Progress read(Progress from, LedgerPoint goal, long bytesMax) throws IOException {
        Progress progress = from;
        for (long bytes = 0; progress.reached < goal.entries() && bytes < bytesMax; ) {
            TableScanner.Part part = state.scanner().read(from.table, progress.reached, goal);
            progress = new Progress(
                    from.table,
                    from.first,
                    part.end().entries(),
                    progress.entries + part.entries().size());
            bytes += part.bytes();
        }
        return progress;
    }

    private synchronized long countLong(TableName table, long first, LedgerPoint goal) throws IOException {
        Progress progress = partialCounts.stream()
                .filter(each -> each.table.equals(table) && each.first == first && each.reached <= goal.entries())
                .max(Comparator.comparingLong(Progress::reached))
                .orElse(new Progress(table, first, first, 0));
        partialCounts.remove(progress);
        progress = read(progress, goal, bytesPerCall);
        partialCounts.addLast(progress);
        if (partialCounts.size() > PARTIAL_COUNTS_MAX) {
            partialCounts.removeFirst();
        }
        if (progress.reached < goal.entries()) {
            throw new CheckpointPendingException("the count of the writes to table '" + table + "' is pending: "
                    + (progress.reached - first) + " of the period's " + (goal.entries() - first)
                    + " entries are read. Ask again, and it continues there");
        }
        return progress.entries;
    }

    /**
     * Checks a claimed entry count by recounting, before this database signs it.
     *
     * @throws CannotSignException if the counts differ, or this database or the checkpoint lacks some of the blocks
     */
    public void requireTrue(Checkpoint tree, EntryCount claimed) throws IOException {
        if (claimed.end() > tree.treeSize()
                || tree.treeSize() > state.published().blocks()) {
            throw new CannotSignException("this member or the checkpoint lacks blocks of '" + claimed.line() + "'");
        }
        // An unknown table counts as empty. If it was never created and has entries only in other shards, this shard
        // has no record of it.
        long counted = 0;
        for (TableInfo table : new ReadView(state, state.entries(), 0, null).tables()) {
            if (EntryCount.hashOf(table.name()).equals(claimed.table())) {
                counted = count(table.name(), claimed.start(), claimed.end());
            }
        }
        if (counted != claimed.entries()) {
            throw new CannotSignException("'" + claimed.line() + "' is wrong: this member counts " + counted
                    + " entries. Run 'blockdb-cli verify' on each member");
        }
    }
}
