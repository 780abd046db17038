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
 * Adds the entries of the ledger to the declared indexes, for the background thread, for searches and for the
 * committer.
 *
 * <p>Threading: any thread. It takes {@link DeclaredIndex#adding}.
 */
final class FieldIndexUpdater {
    /** For those who add entries, however long it takes. */
    static final IntConsumer PATIENT = done -> {};

    /**
     * The most entries that a search adds to an index that is being built. With more, the search reads the table
     * instead.
     */
    private static final long ADDED_BY_SEARCH_MAX = 200_000;

    private final LedgerState state;
    private final TableScanner scanner;
    private final Lag lag;
    private final boolean readOnly;
    private final BooleanSupplier closed;
    private final Runnable wake;

    /**
     * @param closed whether the database is being closed
     * @param wake is called when an index has a memtable to flush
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
     * Adds some of what an index lacks of the first entries. Returns false if it lacks nothing, if it is closed, or if
     * a reader has no more memory.
     *
     * @param work as for a {@link FieldIndexUpdate}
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

    /** Adds entries to an index until the step is long or has reached a point. */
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
     * Adds what an index lacks of the first entries of the ledger. Returns false if that would take too long for a
     * search.
     */
    boolean reaches(DeclaredIndex index, long entries, IntConsumer work) throws IOException {
        return isNear(index, entries) && addAll(index, entries, work);
    }

    boolean isNear(DeclaredIndex index, long entries) throws IOException {
        return (index.isComplete() && !readOnly)
                || lacks(index, entries) <= ADDED_BY_SEARCH_MAX
                || lag.measureWhetherShort();
    }

    /**
     * Adds all that an index lacks of the first entries. Returns false if it is closed, or a reader has no more memory.
     */
    boolean addAll(DeclaredIndex index, long entries, IntConsumer work) throws IOException {
        while (add(index, entries, work)) {
            // Each step adds a part.
        }
        return index.index().reached().entries() >= entries;
    }

    /** As {@link #addAll(DeclaredIndex, long, IntConsumer)} for several indexes, which read the ledger together. */
    void addAll(Collection<DeclaredIndex> indexes, long entries, CopyProgress progress) throws IOException {
        SharedScan<DeclaredIndex> scan = new SharedScan<>(scanner);
        Set<DeclaredIndex> growing = new LinkedHashSet<>(indexes);
        for (boolean more = !indexes.isEmpty(); more; ) {
            more = round(scan, growing, entries).moreOrThrow();
            progress.done(slowest(indexes, entries), entries);
        }
        for (DeclaredIndex each : growing) {
            boolean unused = addAll(each, entries, PATIENT); // It only passes the entries of other tables.
        }
    }

    /**
     * Adds to some indexes a part of what they lack of the first entries.
     *
     * @param indexes loses those that are closed, and those for which a reader has no more memory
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
            // A search may have come first.
            if (add(index, until, PATIENT) || index.index().reached().entries() >= until.entries()) {
                return next(index) < entries;
            }
            indexes.remove(index);
            return false;
        });
    }

    /** The index has all entries of its table before this sequence. */
    private long next(DeclaredIndex index) throws IOException {
        return scanner.next(index.table(), index.index().reached().entries());
    }

    /** How many entries of the ledger an index must pass to have the first entries. */
    long lacks(DeclaredIndex index, long entries) throws IOException {
        return scanner.distance(index.table(), index.index().reached().entries(), entries);
    }

    /** How many entries of the ledger an index would pass again after a crash. */
    long unsaved(DeclaredIndex index) throws IOException {
        long reached = index.index().reached().entries();
        return scanner.distance(
                index.table(), Math.max(0, reached - index.index().entriesInMemory()), reached);
    }

    /** How many of the first entries all these indexes have. */
    long slowest(Collection<DeclaredIndex> indexes, long entries) throws IOException {
        long slowest = entries;
        for (DeclaredIndex each : indexes) {
            slowest = Math.min(slowest, next(each));
        }
        return slowest;
    }
}
