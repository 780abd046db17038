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
 * Finds the values of a table that are older than a period in one view. The times of blocks never go back, so it reads
 * the table's entries in order and stops at the first that is too young. It goes back only after a hold of the table
 * was released. It writes nothing.
 *
 * <p>Threading: one thread.
 */
final class TableSweep {
    /**
     * An erasure names its key, and shards write it twice. A batch within these two limits always fits into a block.
     */
    private static final int BATCH_VALUES_MAX = 250;

    private static final int BATCH_KEY_BYTES_MAX = 1 << 20;

    /** A step ends after about this much of the ledger, so that other tables get their turn. */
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
    private long held;
    private long time;
    private boolean done;
    private boolean atDue;

    /**
     * Values to erase together.
     *
     * @param progress where the next sweep begins, once these are erased
     */
    record Batch(List<Long> sequences, Progress progress) {}

    /**
     * What a process remembers of a table. Sweeps that erase nothing are not in the ledger.
     *
     * @param time no entry from {@code progress.next()} on is older
     */
    record Position(Progress progress, long time) {
        /** Whether a sweep would find nothing. It reads no block. */
        boolean isQuiet(ReadView view, TableName table, Duration period) throws IOException {
            TableScanner scanner = view.state().scanner();
            return (progress.held() < 0 || scanner.next(SystemTables.HOLDS, progress.seen()) >= view.entries())
                    && (ErasureProtection.reaches(time, period) > view.timeMicros()
                            || scanner.next(table, progress.next()) >= view.entries());
        }
    }

    /** @param stopsAtDue whether it only looks for the oldest due value */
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
            // No value had a salt before the table was created.
            List<Revision> created =
                    view.history(SystemTables.TABLES, key, 0, 1, 0).revisions();
            return new Progress(created.isEmpty() ? 0 : created.get(0).sequence(), -1, view.entries());
        }
        return newest.held() >= 0 && RetentionReader.isReleasedSince(view, table, newest.seen())
                ? new Progress(newest.held(), -1, view.entries())
                : newest;
    }

    /** As {@link TableScanner#next}. */
    long next() throws IOException {
        return view.state().scanner().next(protection.table(), next);
    }

    /** Reads a part of the table's entries before a point, and returns whether it has more to read in the view. */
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

    /** Records that nothing more is due in the view, and returns false. */
    private boolean finish() {
        done = true;
        return false;
    }

    /** Considers the entry at {@link #next}, which is old enough. */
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

    /** How many due values it has found since its start. */
    long found() {
        return found;
    }

    /** Whether it has stopped at the oldest due value. Its {@link #position} is then at that value. */
    boolean isAtDue() {
        return atDue;
    }

    /** Whether it has found all that is due in the view. */
    boolean isDone() {
        return done;
    }

    /** Where the next sweep begins, once all values that were found are erased. */
    Position position() {
        // Another thread may have left a position from a newer view.
        long seen = view.entries();
        return new Position(new Progress(Math.min(next, seen), held < seen ? held : -1, seen), time);
    }

    /** Returns the values that it has found since the last call, oldest first. */
    List<Batch> takeBatches() {
        if (!due.isEmpty()) {
            endBatch();
        }
        List<Batch> taken = List.copyOf(full);
        full.clear();
        return taken;
    }
}
