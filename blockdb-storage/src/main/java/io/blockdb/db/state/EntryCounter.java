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
 * Counts the entries of a table in a range of blocks. One call reads a limited part of the ledger, and the next call
 * continues there. Blocks never change, so what was counted stays true.
 *
 * <p>Threading: any thread. One long count runs at a time, and short ones do not wait for it.
 */
public final class EntryCounter {
    /** Reading this much takes a few seconds, so another member answers before its caller gives up. */
    public static final long BYTES_PER_CALL = 256 << 20;

    /** A count that reads less than this is short. */
    public static final long SHORT_BYTES = 8 << 20;

    private static final int REMEMBERED_MAX = 64;

    private final LedgerState state;
    private final long bytesPerCall;
    private final Deque<Progress> remembered = new ArrayDeque<>();

    /** The table has {@code entries} entries from the sequence {@code first} to before {@code reached}. */
    private record Progress(TableName table, long first, long reached, long entries) {}

    public EntryCounter(LedgerState state, long bytesPerCall) {
        this.state = state;
        this.bytesPerCall = bytesPerCall;
    }

    /**
     * The number of entries from block {@code start} to before block {@code end}.
     *
     * @throws CheckpointPendingException if another call must read the rest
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
        Progress progress = remembered.stream()
                .filter(each -> each.table.equals(table) && each.first == first && each.reached <= goal.entries())
                .max(Comparator.comparingLong(Progress::reached))
                .orElse(new Progress(table, first, first, 0));
        remembered.remove(progress);
        progress = read(progress, goal, bytesPerCall);
        remembered.addLast(progress);
        if (remembered.size() > REMEMBERED_MAX) {
            remembered.removeFirst();
        }
        if (progress.reached < goal.entries()) {
            throw new CheckpointPendingException("the count of the writes to table '" + table + "' is pending: "
                    + (progress.reached - first) + " of the period's " + (goal.entries() - first)
                    + " entries are read. Ask again, and it continues there");
        }
        return progress.entries;
    }

    /**
     * Checks a count before this database signs it.
     *
     * @throws CannotSignException unless it counts the same
     */
    public void requireTrue(Checkpoint tree, EntryCount claimed) throws IOException {
        if (claimed.end() > tree.treeSize()
                || tree.treeSize() > state.published().blocks()) {
            throw new CannotSignException("this member or the checkpoint lacks blocks of '" + claimed.line() + "'");
        }
        // A shard knows nothing of a table that was not created, and has entries only in other shards.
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
