package io.blockdb.db.erasure;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.Revision;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.TableEntry;
import io.blockdb.db.index.TableScanner;
import io.blockdb.db.rules.ErasureProtection;
import io.blockdb.db.rules.RetentionTable;
import io.blockdb.db.rules.SweepsTable;
import io.blockdb.db.rules.SweepsTable.Progress;
import io.blockdb.db.state.ReadView;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the erasable values of one table that are older than a retention period, in one snapshot. It writes nothing.
 *
 * <p>Block timestamps never decrease, so it resumes where the last sweep ended, and stops at the first entry that is
 * too recent. It rescans earlier entries only after a legal hold on the table was released.
 *
 * <p>Threading: not thread-safe.
 */
final class TableSweep {
    /**
     * The maximum number of erasures in a batch. Each erasure contains its key, and shards write it twice. A batch
     * within this limit and {@link #BATCH_KEY_BYTES_MAX} always fits into a block.
     */
    private static final int BATCH_VALUES_MAX = 250;

    private static final int BATCH_KEY_BYTES_MAX = 1 << 20;

    /** A call of {@link #step} ends after about this many bytes of the ledger, so that other tables are not starved. */
    private static final long STEP_BYTES_MAX = 1 << 20;

    private final ReadView view;
    private final ErasureProtection protection;
    private final Duration period;
    private final boolean stopsAtDue;
    private final List<Batch> full = new ArrayList<>();

    private List<Long> due = new ArrayList<>();
    private long keyBytes;
    private long found;
    private long next;
    /** The first sequence that was skipped because it is protected from erasure, or -1. */
    private long held;

    private long time;
    private boolean done;
    private boolean atDue;

    /**
     * The sequences of values to erase in one batch.
     *
     * @param progress where the next sweep resumes once these values are erased
     */
    record Batch(List<Long> sequences, Progress progress) {}

    /**
     * A table's sweep position, as cached in memory. It can be ahead of {@code _sweeps}, because a sweep that erases
     * nothing writes no entry.
     *
     * @param time a lower bound for the timestamps of all entries from {@code progress.next()} on, in microseconds
     *     since the epoch
     */
    record Position(Progress progress, long time) {
        /** Returns true if a sweep from this position would certainly find nothing. Reads no block. */
        boolean isQuiet(ReadView view, TableName table, Duration period) throws IOException {
            TableScanner scanner = view.state().scanner();
            return (progress.held() < 0 || scanner.next(SystemTables.HOLDS, progress.seen()) >= view.entries())
                    && (ErasureProtection.reaches(time, period) > view.timeMicros()
                            || scanner.next(table, progress.next()) >= view.entries());
        }
    }

    /**
     * Creates a sweep that resumes from {@code known} or from the progress recorded in {@code _sweeps}, whichever is
     * newer.
     *
     * @param stopsAtDue whether to stop at the oldest due value, instead of collecting batches
     */
    TableSweep(
            ReadView view, ErasureProtection protection, Duration period, @Nullable Position known, boolean stopsAtDue)
            throws IOException {
        this.view = view;
        this.protection = protection;
        this.period = period;
        this.stopsAtDue = stopsAtDue;
        Progress start = start(view, protection.table(), known == null ? null : known.progress);
        this.next = start.next();
        this.held = start.held();
    }

    private static Progress start(ReadView view, TableName table, @Nullable Progress known) throws IOException {
        byte[] key = RetentionTable.key(table);
        byte[] value = view.get(SystemTables.SWEEPS, key);
        Progress recorded = value == null ? null : SweepsTable.parse(value);
        Progress newest = known == null || (recorded != null && recorded.seen() > known.seen()) ? recorded : known;
        if (newest == null) {
            // Start at the table's creation, because no earlier value has a salt.
            List<Revision> created =
                    view.history(SystemTables.TABLES, key, 0, 1, 0).revisions();
            return new Progress(created.isEmpty() ? 0 : created.get(0).sequence(), -1, view.entries());
        }
        return newest.held() >= 0 && RetentionReader.isReleasedSince(view, table, newest.seen())
                ? new Progress(newest.held(), -1, view.entries())
                : newest;
    }

    /** Returns the next sequence at which the table may have an entry that this sweep has not read. */
    long next() throws IOException {
        return view.state().scanner().next(protection.table(), next);
    }

    /**
     * Reads a bounded number of the table's entries before {@code until}. Returns whether the sweep has more to read in
     * its snapshot.
     */
    boolean step(LedgerPoint until) throws IOException {
        for (long bytes = 0; next < Math.min(until.entries(), view.entries()) && bytes < STEP_BYTES_MAX; ) {
            TableScanner.Part part = view.state().scanner().read(protection.table(), next, until);
            for (TableEntry entry : part.entries()) {
                next = entry.sequence();
                time = entry.header().timestamp();
                if (next >= view.entries() || isTooYoung()) {
                    return finish();
                }
                take(entry);
                if (atDue) {
                    return false;
                }
            }
            next = part.end().entries();
            time = part.end().timestamp();
            if (isTooYoung()) {
                return finish();
            }
            bytes += part.bytes();
        }
        return next < view.entries() || finish();
    }

    private boolean isTooYoung() {
        return ErasureProtection.reaches(time, period) > view.timeMicros();
    }

    /** Records that nothing more is due in the snapshot, and returns false. */
    private boolean finish() {
        done = true;
        return false;
    }

    /**
     * Adds the entry at {@link #next}, which is old enough, to the current batch, unless it is not erasable, already
     * erased or protected.
     */
    private void take(TableEntry entry) throws IOException {
        EntryLeaf leaf = entry.leaf();
        if (leaf.saltLength() == 0 || view.state().isErased(next)) {
            return;
        }
        byte[] key = leaf.key();
        if (protection.blockingReason(key, time, view.timeMicros()) != null) {
            held = held < 0 ? next : held;
            return;
        }
        if (stopsAtDue) {
            atDue = true;
            return;
        }
        if (due.size() == BATCH_VALUES_MAX || keyBytes + key.length > BATCH_KEY_BYTES_MAX) {
            endBatch();
        }
        due.add(next);
        keyBytes += key.length;
        found++;
    }

    private void endBatch() {
        full.add(new Batch(due, position().progress));
        due = new ArrayList<>();
        keyBytes = 0;
    }

    /** Returns the number of due values that this sweep has found. */
    long found() {
        return found;
    }

    /** Returns whether the sweep has stopped at the oldest due value. Its {@link #position} is then at that value. */
    boolean isAtDue() {
        return atDue;
    }

    /** Returns whether the sweep has found all values that are due in its snapshot. */
    boolean isDone() {
        return done;
    }

    /** Returns where the next sweep resumes, once all values found so far are erased. */
    Position position() {
        // Clamp to this snapshot, because the starting position may have come from another thread's newer one.
        long seen = view.entries();
        return new Position(new Progress(Math.min(next, seen), held < seen ? held : -1, seen), time);
    }

    /** Returns and removes the batches of due values found since the last call, oldest first. */
    List<Batch> takeBatches() {
        if (!due.isEmpty()) {
            endBatch();
        }
        List<Batch> taken = List.copyOf(full);
        full.clear();
        return taken;
    }
}
