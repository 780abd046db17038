package io.blockdb.db.erasure;

import io.blockdb.base.TableName;
import io.blockdb.db.DueCount;
import io.blockdb.db.Revision;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.rules.ErasureProtection;
import io.blockdb.db.rules.RetentionTable;
import io.blockdb.db.rules.SweepsTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One step of erasing the old values of a table. The times of blocks never go back, so it walks the ledger in order and
 * stops at the first block that is too young. It goes back only after a hold of the table was released.
 *
 * @param due sequences of the values to erase
 * @param progress where the next step begins, once these are erased
 * @param last whether nothing more is due now
 */
record SweepStep(List<Long> due, SweepsTable.Progress progress, boolean last) {
    /** An erasure names its key. This many fit into a block, even with the longest keys. */
    static final int ERASURES_MAX = 100;

    private static final int ENTRIES_MAX = 10_000;

    /**
     * Finds the next step. Writes nothing.
     *
     * @param known what this process remembers. Steps that erase nothing are not in the ledger
     * @param dueMax the step ends after this many values
     */
    static SweepStep find(
            LedgerState state,
            LastBlockCache blocks,
            ReadView view,
            TableName table,
            SweepsTable.@Nullable Progress known,
            int dueMax)
            throws IOException {
        SweepsTable.Progress from = start(view, table, known);
        ErasureProtection protection = RetentionReader.protection(view, table);
        List<Long> due = new ArrayList<>();
        long held = from.held();
        long next = from.next();
        for (; next < view.entries() && next - from.next() < ENTRIES_MAX && due.size() < dueMax; next++) {
            LedgerBlock block = blocks.of(next);
            long written = block.header().timestamp();
            if (ErasureProtection.reaches(written, protection.rule().eraseAfter()) > view.timeMicros()) {
                return new SweepStep(due, new SweepsTable.Progress(next, held, view.entries()), true);
            }
            EntryLeaf leaf = block.leaf((int) (next - block.header().firstSequence()));
            if (isErasable(state, table, leaf, next)) {
                if (protection.blockingReason(leaf.key(), written, view.timeMicros()) == null) {
                    due.add(next);
                } else if (held < 0) {
                    held = next;
                }
            }
        }
        return new SweepStep(due, new SweepsTable.Progress(next, held, view.entries()), next >= view.entries());
    }

    /** Counts what all steps would erase if the table had another period, as long as {@code inTime} says so. */
    static DueCount count(LedgerState state, ReadView view, TableName table, Duration period, BooleanSupplier inTime)
            throws IOException {
        ErasureProtection protection = RetentionReader.protection(view, table);
        long first = start(view, table, null).next();
        long due = 0;
        if (period.isZero() || first >= view.entries()) {
            return new DueCount(0, true);
        }
        Ledger ledger = state.ledger();
        try (LedgerCursor cursor = ledger.blocksFrom(
                ledger.pointAt(ledger.bodyOfSequence(first).header().height()))) {
            for (LedgerBlock block = cursor.next(); block != null; block = cursor.next()) {
                long written = block.header().timestamp();
                if (ErasureProtection.reaches(written, period) > view.timeMicros()) {
                    break;
                } else if (!inTime.getAsBoolean()) {
                    return new DueCount(due, false);
                }
                for (int i = 0; i < block.entryCount(); i++) {
                    EntryLeaf leaf = block.leaf(i);
                    if (isErasable(state, table, leaf, block.header().firstSequence() + i)
                            && protection.blockingReason(leaf.key(), written, view.timeMicros()) == null) {
                        due++;
                    }
                }
            }
        }
        return new DueCount(due, true);
    }

    private static boolean isErasable(LedgerState state, TableName table, EntryLeaf leaf, long sequence)
            throws IOException {
        return leaf.saltLength() > 0 && leaf.isOf(table) && !state.isErased(sequence);
    }

    private static SweepsTable.Progress start(ReadView view, TableName table, SweepsTable.@Nullable Progress known)
            throws IOException {
        byte[] key = RetentionTable.key(table);
        byte[] value = view.get(SystemTables.SWEEPS, key);
        SweepsTable.Progress recorded = value == null ? null : SweepsTable.parse(value);
        SweepsTable.Progress newest =
                known == null || (recorded != null && recorded.seen() > known.seen()) ? recorded : known;
        if (newest == null) {
            // No value had a salt before the table was created.
            List<Revision> created =
                    view.history(SystemTables.TABLES, key, 0, 1, 0).revisions();
            return new SweepsTable.Progress(
                    created.isEmpty() ? 0 : created.get(0).sequence(), -1, view.entries());
        }
        return newest.held() >= 0 && RetentionReader.isReleasedSince(view, table, newest.seen())
                ? new SweepsTable.Progress(newest.held(), -1, view.entries())
                : newest;
    }
}
