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
 * Checks the totals at the bounds of a count that another member wants signed. One member alone can write totals. With
 * too many keys they would hide a correction, and the count of the writes would still be true.
 *
 * <p>Threading: any thread. One counts at a time.
 */
public final class TotalsChecker {
    private static final int REMEMBERED_MAX = 64;

    private final LedgerState state;
    private final long stepsPerCall;

    /** The newest count from each start, the oldest first. A repeated question continues it, also with a later end. */
    private final Map<Start, TotalsCounter> newestCounts = new LinkedHashMap<>();

    private record Start(TableName table, long blocks) {}

    public TotalsChecker(LedgerState state, long stepsPerCall) {
        this.state = state;
        this.stepsPerCall = stepsPerCall;
    }

    /**
     * Does nothing unless a checkpoint has a count, and this ledger has totals at both its bounds.
     *
     * @param signed this ledger has all its blocks
     * @throws CannotSignException if the totals differ by other numbers than this database counts
     * @throws io.blockdb.db.CheckpointPendingException if another call must read the rest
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

    /** The entries and keys that are new from a start to before block {@code end}. */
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
