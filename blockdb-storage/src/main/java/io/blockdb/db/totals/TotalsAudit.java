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
 * The part of verify that counts all totals again. It names one false entry of each table.
 *
 * <p>One pass over a table's index serves all its totals, and none builds on another. The index has the entries of a
 * key together, so the pass remembers no keys. The index must have been compared with the ledger before.
 *
 * <p>Threading: one thread, for one run.
 */
public final class TotalsAudit {
    /** This many totals take about 10 MB of heap. A table with more gets further passes. */
    private static final int TOTALS_PER_PASS = 100_000;

    private final LedgerState state;
    private final Map<TableName, Failure> failures = new LinkedHashMap<>();

    /** The entry {@code sequence} says that the first {@code end} entries of the ledger have these totals. */
    private record Recorded(long sequence, long end, Totals totals) {}

    private TotalsAudit(LedgerState state) {
        this.state = state;
    }

    /** What is wrong with the totals of a ledger that is otherwise valid. */
    public static List<Failure> run(LedgerState state) throws IOException {
        return state.level() < TotalsTable.LEVEL ? List.of() : new TotalsAudit(state).run();
    }

    private List<Failure> run() throws IOException {
        var head = state.published();
        TableName table = TableName.DEFAULT;
        List<Recorded> uncompared = new ArrayList<>();
        byte[] lastKey = {};
        Place place = TotalsCounter.place(state);
        try (EntryCursor at = state.index().cursor(SystemTables.TOTALS)) {
            for (boolean there = at.first(); there; there = at.next()) {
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
                String misplaced = TotalsTable.misplaced(totals, place);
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

    /** @param recorded in the order of their blocks. No block is empty, so their ends differ */
    private void compare(TableName table, List<Recorded> recorded) throws IOException {
        if (recorded.isEmpty()) {
            return;
        }
        long[] ends = recorded.stream().mapToLong(Recorded::end).toArray();
        // What is new before each end. The last slot takes what no totals cover.
        long[] entries = new long[ends.length + 1];
        long[] keys = new long[ends.length + 1];
        try (EntryCursor at = state.index().cursor(table)) {
            for (boolean there = at.first(); there; ) {
                byte[] key = at.key();
                int slot;
                do {
                    slot = Math.abs(Arrays.binarySearch(ends, at.sequence()) + 1);
                    entries[slot]++;
                    there = at.next();
                } while (there
                        && Arrays.equals(
                                key, 0, key.length, at.keyArray(), at.keyOffset(), at.keyOffset() + at.keyLength()));
                keys[slot]++; // The oldest entry of a key comes last.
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
