package io.blockdb.db.totals;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.StateTable.Place;
import io.blockdb.db.rules.TotalsTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.evidence.Totals;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The part of {@code verify} that recomputes all recorded totals, which are a table's cumulative entry and key counts
 * at a block. It reports one wrong {@code _totals} entry per table.
 *
 * <p>One scan of a table in the index serves all its totals, and none is derived from another. A key's entries are
 * adjacent in the index, so the scan need not remember keys. The index must have been verified against the ledger
 * first.
 *
 * <p>Threading: not thread-safe. Each instance performs one verification.
 */
public final class TotalsAudit {
    /**
     * The number of totals that one scan checks, which take about 10 MB of heap. A table with more is scanned again.
     */
    private static final int TOTALS_PER_PASS = 100_000;

    private final LedgerState state;
    private final Map<TableName, Failure> failures = new LinkedHashMap<>();

    /**
     * The {@code _totals} entry at {@code sequence}, which states the totals for the first {@code end} entries of the
     * ledger.
     */
    private record Recorded(long sequence, long end, Totals totals) {}

    private TotalsAudit(LedgerState state) {
        this.state = state;
    }

    /** Verifies the totals of a ledger that has passed the other checks, and returns the failures. */
    public static List<Failure> run(LedgerState state) throws IOException {
        return state.level() < TotalsTable.LEVEL ? List.of() : new TotalsAudit(state).run();
    }

    private List<Failure> run() throws IOException {
        var head = state.published();
        TableName table = TableName.DEFAULT;
        List<Recorded> uncompared = new ArrayList<>();
        byte[] lastKey = {};
        Place shardPosition = TotalsCounter.place(state);
        try (EntryCursor at = state.index().cursor(SystemTables.TOTALS)) {
            for (boolean valid = at.first(); valid; valid = at.next()) {
                if (at.sequence() >= head.entries()) {
                    continue;
                }
                byte[] key = at.key();
                TableName next = TotalsTable.table(key);
                if (!next.equals(table) || uncompared.size() == TOTALS_PER_PASS) {
                    compare(table, uncompared);
                    uncompared.clear();
                    table = next;
                }
                Totals totals = TotalsRecorder.read(state, at);
                long end = state.ledger()
                        .pointAt(Math.min(totals.blocks(), head.blocks()))
                        .entries();
                Recorded entry = new Recorded(at.sequence(), end, totals);
                String misplaced = TotalsTable.misplaced(totals, shardPosition);
                if (misplaced != null) {
                    report(table, entry, misplaced);
                } else if (end > entry.sequence) {
                    report(table, entry, "they cover their own block");
                } else if (Arrays.equals(key, lastKey)) {
                    report(table, entry, "they are recorded twice");
                } else {
                    uncompared.add(entry);
                }
                lastKey = key;
            }
        }
        compare(table, uncompared);
        return List.copyOf(failures.values());
    }

    /**
     * Recounts a table's entries and keys in one scan, and reports the first of the recorded totals that differs.
     *
     * @param recorded in block order. No block is empty, so their ends are distinct
     */
    private void compare(TableName table, List<Recorded> recorded) throws IOException {
        if (recorded.isEmpty()) {
            return;
        }
        long[] ends = recorded.stream().mapToLong(Recorded::end).toArray();
        // Slot i counts what was added between ends i - 1 and i. The last slot counts what follows the last totals.
        long[] entries = new long[ends.length + 1];
        long[] keys = new long[ends.length + 1];
        try (EntryCursor at = state.index().cursor(table)) {
            for (boolean valid = at.first(); valid; ) {
                byte[] key = at.key();
                int slot;
                do {
                    slot = Math.abs(Arrays.binarySearch(ends, at.sequence()) + 1);
                    entries[slot]++;
                    valid = at.next();
                } while (valid
                        && Arrays.equals(
                                key, 0, key.length, at.keyArray(), at.keyOffset(), at.keyOffset() + at.keyLength()));
                keys[slot]++; // A key is new in the slot of its oldest entry, which the cursor visited last.
            }
        }
        for (int i = 0; i < ends.length; i++) {
            Totals found = recorded.get(i).totals;
            if (found.entries() != entries[i] || found.keys() != keys[i]) {
                report(
                        table,
                        recorded.get(i),
                        "expected " + entries[i] + " entries with " + keys[i] + " keys, found " + found.entries()
                                + " with " + found.keys());
                return;
            }
            entries[i + 1] += entries[i];
            keys[i + 1] += keys[i];
        }
    }

    private void report(TableName table, Recorded entry, String problem) throws IOException {
        LedgerBlock block = state.ledger().bodyOfSequence(entry.sequence);
        long blocks = entry.totals.blocks();
        failures.putIfAbsent(
                table,
                new Failure(
                        block.corrupt("the totals of table '" + table + "' at block " + (blocks - 1) + " are false: "
                                + problem + ". Do not rely on evidence files that use them"),
                        block.header().height(),
                        entry.sequence,
                        SystemTables.TOTALS,
                        Totals.key(table, blocks)));
    }
}
