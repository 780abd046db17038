package io.blockdb.db.erasure;

import io.blockdb.base.TableName;
import io.blockdb.db.Hold;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.Revision;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.rules.ErasureProtection;
import io.blockdb.db.rules.HoldsTable;
import io.blockdb.db.rules.RetentionTable;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.ReadView;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Reads the retention rules and legal holds from a snapshot. */
public final class RetentionReader {
    private RetentionReader() {}

    /** Returns a table's retention rule; {@link RetentionRule#NONE} if it has none. */
    public static RetentionRule rule(ReadView view, TableName table) throws IOException {
        return RetentionTable.parse(view.get(SystemTables.RETENTION, RetentionTable.key(table)));
    }

    /** Returns the legal holds that are in effect, sorted by name. */
    public static List<Hold> holds(ReadView view) throws IOException {
        List<Hold> holds = new ArrayList<>();
        LastBlockCache blocks = new LastBlockCache(view.state().ledger());
        for (Map.Entry<Long, HoldsTable.Entry> active : activeHolds(view).entrySet()) {
            long sequence = active.getKey();
            HoldsTable.Entry hold = active.getValue();
            LedgerBlock block = blocks.of(sequence);
            String author = block.leaf((int) (sequence - block.header().firstSequence()))
                    .author();
            holds.add(new Hold(
                    hold.name(),
                    hold.table(),
                    hold.prefix(),
                    hold.reason(),
                    author,
                    block.header().timestamp(),
                    sequence));
        }
        return holds;
    }

    /** Returns the legal holds that are in effect, keyed by the sequence of their entry. They iterate in name order. */
    private static Map<Long, HoldsTable.Entry> activeHolds(ReadView view) throws IOException {
        Map<Long, HoldsTable.Entry> holds = new LinkedHashMap<>();
        try (KeyCursor cursor = view.cursor(SystemTables.HOLDS, KeyRange.all())) {
            while (cursor.next()) {
                HoldsTable.Entry hold = HoldsTable.parse(cursor.key(), cursor.value());
                if (hold.active()) {
                    holds.put(cursor.sequence(), hold);
                }
            }
        }
        return holds;
    }

    /** Returns the legal holds that are in effect, grouped by table. */
    static Map<TableName, List<HoldsTable.Entry>> holdsByTable(ReadView view) throws IOException {
        return activeHolds(view).values().stream().collect(Collectors.groupingBy(HoldsTable.Entry::table));
    }

    /** Returns the retention rule and legal holds that protect a table's values from erasure. */
    public static ErasureProtection protection(ReadView view, TableName table) throws IOException {
        return new ErasureProtection(table, rule(view, table), activeHolds(view).values());
    }

    /**
     * Returns whether any legal hold on a table was released at or after a sequence. It reads each hold's history,
     * because the name may have been reused since.
     */
    public static boolean isReleasedSince(ReadView view, TableName table, long sequence) throws IOException {
        try (KeyCursor cursor = view.cursor(SystemTables.HOLDS, KeyRange.all())) {
            while (cursor.next()) {
                for (Revision revision : cursor.sequence() < sequence
                        ? List.<Revision>of()
                        : view.history(SystemTables.HOLDS, cursor.key())) {
                    HoldsTable.Entry hold = HoldsTable.parse(cursor.key(), Objects.requireNonNull(revision.value()));
                    if (revision.sequence() >= sequence
                            && !hold.active()
                            && hold.table().equals(table)) {
                        return true;
                    }
                }
            }
        }
        return false;
    }
}
