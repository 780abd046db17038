package io.blockdb.db.find.execution;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.duty.Lag;
import io.blockdb.db.index.FieldIndexMemory;
import io.blockdb.db.index.FieldIndexUpdate;
import io.blockdb.db.index.SharedScan;
import io.blockdb.db.index.TableScanner;
import io.blockdb.db.state.LedgerState;
import io.blockdb.ledger.ErasedValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * Catches secondary indexes up with the ledger. The background task, queries and the uniqueness check of writes all use
 * it.
 *
 * <p>Threading: thread-safe. It takes each index's {@link DeclaredIndex#adding} lock.
 */
final class FieldIndexUpdater {
    /** The work callback of callers that have no budget, and never abort an update. */
    static final IntConsumer PATIENT = done -> {};

    /**
     * The maximum number of ledger entries that a query catches up on for an index that is still being built. Beyond
     * that, the query scans the table instead.
     */
    private static final long ADDED_BY_SEARCH_MAX = 200_000;

    private final LedgerState state;
    private final TableScanner scanner;
    private final Lag lag;
    private final boolean readOnly;
    private final BooleanSupplier closed;
    private final Runnable wake;

    /**
     * Creates the updater for all secondary indexes of a database.
     *
     * @param closed reports whether the database is being closed
     * @param wake called when an index has a memtable to flush
     */
    FieldIndexUpdater(LedgerState state, Lag lag, boolean readOnly, BooleanSupplier closed, Runnable wake) {
        this.state = state;
        this.lag = lag;
        this.scanner = state.scanner();
        this.readOnly = readOnly;
        this.closed = closed;
        this.wake = wake;
    }

    /**
     * Advances an index by one bounded step towards covering the first {@code entries} ledger entries. Returns false if
     * it already covers them, is closed, or is read-only and has used up its memory.
     *
     * @param work receives the amount of work done, in index entries. It may throw to abort the update
     */
    boolean add(DeclaredIndex behind, long entries, IntConsumer work) throws IOException {
        return behind.index().reached().entries() < entries && add(behind, scanner.pointWith(entries), work);
    }

    private boolean add(DeclaredIndex behind, LedgerPoint until, IntConsumer work) throws IOException {
        Lock lock = behind.adding();
        FieldIndexMemory.lock(lock, work);
        try {
            return !closed.getAsBoolean()
                    && !behind.isClosed()
                    && behind.index().reached().entries() < until.entries()
                    && step(behind, until, work);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Runs one {@link FieldIndexUpdate}, which ends at {@code until} or at its size limit. Returns false if the index
     * accepts no more entries.
     */
    private boolean step(DeclaredIndex index, LedgerPoint until, IntConsumer work) throws IOException {
        ErasedValues erased = state.erasedValues();
        LedgerPoint reached = index.index().reached();
        boolean changed = false;
        try (FieldIndexUpdate step = new FieldIndexUpdate(index.index(), index.fields(), index.isUnique(), work)) {
            while (reached.entries() < until.entries() && !step.isLong()) {
                TableScanner.Part part = scanner.read(index.table(), reached.entries(), until);
                if (!step.add(part, erased)) {
                    return false;
                }
                changed |= part.bytes() > 0;
                reached = part.end();
            }
            step.finish(reached);
        } finally {
            if (changed) {
                index.markChanged();
            }
        }
        if (index.index().fullMemtables() > 0) {
            wake.run();
        }
        if (reached.entries() >= state.published().entries() - FieldIndexes.BEHIND_MAX) {
            index.complete();
        }
        return true;
    }

    /**
     * Catches an index up to the first {@code entries} ledger entries, unless it is too far behind for a query to wait.
     * Returns whether it covers them now.
     */
    boolean reaches(DeclaredIndex index, long entries, IntConsumer work) throws IOException {
        return isNear(index, entries) && addAll(index, entries, work);
    }

    /**
     * Returns whether an index is close enough to the first {@code entries} ledger entries for a query to wait while it
     * catches up.
     */
    boolean isNear(DeclaredIndex index, long entries) throws IOException {
        return (index.isComplete() && !readOnly)
                || lacks(index, entries) <= ADDED_BY_SEARCH_MAX
                || lag.measureWhetherShort();
    }

    /**
     * Catches an index up to the first {@code entries} ledger entries, however long that takes. Returns false if it
     * falls short because it is closed, or is read-only and has used up its memory.
     */
    boolean addAll(DeclaredIndex index, long entries, IntConsumer work) throws IOException {
        while (add(index, entries, work)) {
            // Each call indexes one more chunk of the ledger.
        }
        return index.index().reached().entries() >= entries;
    }

    /** Catches several indexes up to the first {@code entries} ledger entries, with one shared scan of the ledger. */
    void addAll(Collection<DeclaredIndex> indexes, long entries, CopyProgress progress) throws IOException {
        SharedScan<DeclaredIndex> scan = new SharedScan<>(scanner);
        Set<DeclaredIndex> growing = new LinkedHashSet<>(indexes);
        for (boolean more = !indexes.isEmpty(); more; ) {
            more = round(scan, growing, entries).moreOrThrow();
            progress.done(slowest(indexes, entries), entries);
        }
        // Only entries of other tables remain, so this just advances the watermarks.
        for (DeclaredIndex each : growing) {
            boolean unused = addAll(each, entries, PATIENT);
        }
    }

    /**
     * Runs one round of a shared scan, which advances the indexes by up to one step each towards the first
     * {@code entries} ledger entries.
     *
     * @param indexes the indexes to advance. Those that are closed, or read-only and out of memory, are removed from
     *     the set
     */
    SharedScan.Round round(SharedScan<DeclaredIndex> scan, Set<DeclaredIndex> indexes, long entries)
            throws IOException {
        List<SharedScan.Scan<DeclaredIndex>> behind = new ArrayList<>();
        for (DeclaredIndex each : indexes) {
            long next = next(each);
            if (next < entries) {
                behind.add(new SharedScan.Scan<>(each, next));
            }
        }
        return scan.round(behind, entries, (index, until) -> {
            // A query may already have advanced the index.
            if (add(index, until, PATIENT) || index.index().reached().entries() >= until.entries()) {
                return next(index) < entries;
            }
            indexes.remove(index);
            return false;
        });
    }

    /** Returns the sequence below which an index covers all entries of its table. */
    private long next(DeclaredIndex index) throws IOException {
        return scanner.next(index.table(), index.index().reached().entries());
    }

    /**
     * Returns the number of ledger entries that an index must still scan to cover the first {@code entries} entries.
     */
    long lacks(DeclaredIndex index, long entries) throws IOException {
        return scanner.distance(index.table(), index.index().reached().entries(), entries);
    }

    /** Returns the number of ledger entries that an index would have to scan again after a crash. */
    long unsaved(DeclaredIndex index) throws IOException {
        long reached = index.index().reached().entries();
        return scanner.distance(
                index.table(), Math.max(0, reached - index.index().entriesInMemory()), reached);
    }

    /** Returns the sequence below which all the given indexes cover their tables, but at most {@code entries}. */
    long slowest(Collection<DeclaredIndex> indexes, long entries) throws IOException {
        long slowest = entries;
        for (DeclaredIndex each : indexes) {
            slowest = Math.min(slowest, next(each));
        }
        return slowest;
    }
}
