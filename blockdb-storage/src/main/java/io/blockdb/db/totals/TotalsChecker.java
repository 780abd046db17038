package io.blockdb.db.totals;

import io.blockdb.base.TableName;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.TableInfo;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.TotalsTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.proof.evidence.Totals;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks the totals at both ends of an entry count before this member cosigns that count. One member can write totals
 * on its own. If they overstated the number of keys, they would hide a correction (a write to an existing key),
 * although the signed count of writes would be true.
 *
 * <p>Threading: thread-safe. One thread counts at a time.
 */
public final class TotalsChecker {
    private static final int REMEMBERED_MAX = 64;

    private final LedgerState state;
    private final long stepsPerCall;

    /**
     * The most recent counter for each table and starting block, in insertion order for eviction. A repeated request
     * resumes it, even with a later end.
     */
    private final Map<Start, TotalsCounter> newestCounts = new LinkedHashMap<>();

    private record Start(TableName table, long blocks) {}

    public TotalsChecker(LedgerState state, long stepsPerCall) {
        this.state = state;
        this.stepsPerCall = stepsPerCall;
    }

    /**
     * Recounts the entries and keys between the totals at both ends of a checkpoint's entry count. Does nothing if the
     * checkpoint has no count, or this ledger lacks either of those totals.
     *
     * @param signed a checkpoint whose blocks this ledger already has
     * @throws CannotSignException if the difference between the two totals does not match this member's own count
     * @throws io.blockdb.db.CheckpointPendingException if the count is unfinished. Another call resumes it
     */
    public void requireTrue(Checkpoint signed) throws IOException {
        EntryCount count = EntryCount.in(signed);
        if (count == null || state.level() < TotalsTable.LEVEL) {
            return;
        }
        ReadView view = new ReadView(state, state.entries(), 0, null);
        for (TableInfo table : view.tables()) {
            if (EntryCount.hashOf(table.name()).equals(count.table())) {
                Totals first = recorded(view, table.name(), count.start());
                Totals second = recorded(view, table.name(), count.end());
                if (first != null && second != null) {
                    compare(table.name(), first, second);
                }
            }
        }
    }

    private static @Nullable Totals recorded(ReadView view, TableName table, long blocks) throws IOException {
        if (blocks == Totals.NONE.blocks()) {
            return Totals.NONE;
        }
        byte[] value = view.get(SystemTables.TOTALS, Totals.key(table, blocks));
        return value == null ? null : TotalsTable.parse(value);
    }

    private void compare(TableName table, Totals first, Totals second) throws IOException {
        Totals added = count(new Start(table, first.blocks()), second.blocks());
        long keys = second.keys() - first.keys();
        if (added.entries() != second.writesSince(first) || added.keys() != keys) {
            throw new CannotSignException("the totals of table '" + table + "' around blocks " + first.blocks() + " to "
                    + (second.blocks() - 1) + " are false: expected " + added.entries() + " writes and " + added.keys()
                    + " new keys, found " + second.writesSince(first) + " and " + keys
                    + ". Run 'blockdb-cli verify' on each member");
        }
    }

    /** Counts the entries and new keys in the blocks from {@code start} (inclusive) to {@code end} (exclusive). */
    private synchronized Totals count(Start start, long end) throws IOException {
        TotalsCounter begun = newestCounts.get(start);
        Totals earlier = begun != null && begun.blocks() <= end
                ? begun.count(stepsPerCall)
                : new Totals(start.blocks, 0, 0, 0, 1);
        TotalsCounter rest = new TotalsCounter(state, start.table, earlier, end);
        newestCounts.put(start, rest);
        if (newestCounts.size() > REMEMBERED_MAX) {
            newestCounts.remove(newestCounts.keySet().iterator().next());
        }
        return rest.count(stepsPerCall);
    }
}
