package io.blockdb.db.stateproofs;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.state.LedgerState;
import io.blockdb.ledger.Ledger;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest runs of a proved table, and the ones that the next open continues with.
 *
 * <p>Threading: one thread at a time, except for {@link #reached}, {@link #position} and {@link #mergeLagSeconds}.
 */
final class TableRuns {
    private static final Logger LOG = LoggerFactory.getLogger(TableRuns.class);

    /** After a crash, an open reads at most about this many entries again. */
    private static final long UNSAVED_MAX = 1_000_000;

    private final LedgerState state;
    private final TableName table;
    private final RunFiles files;
    private final TableEntryReader reader;

    private @Nullable RunSet tip;
    private @Nullable RunSet saved;
    private volatile long reached;

    /** As {@link #reached}, but it also moves during a step. */
    private volatile long passed;

    /** The number of the table's entries in the newest runs. */
    private volatile long merged;

    /** Which part of the ledger's entries belonged to the table in the last step. */
    private volatile double share = 1;

    TableRuns(LedgerState state, RunFiles files, TableEntryReader reader) {
        this.state = state;
        this.table = reader.table();
        this.files = files;
        this.reader = reader;
    }

    /** The number of the ledger's entries that the runs have passed. */
    long reached() {
        return reached;
    }

    /** The table's entries before this sequence are read. */
    long position() throws IOException {
        return reader.scanner().nextKnown(table, passed);
    }

    /** As {@link MergeProgress#lateSeconds}. */
    double mergeLagSeconds() throws IOException {
        long known = merged;
        long unread = Math.max(0, state.entries() - reader.scanner().nextKnown(table, reached));
        return reader.merger().lateSeconds(known, known + (long) (share * unread));
    }

    /** How many entries of the ledger the runs must still pass. */
    long entriesBehind() throws IOException {
        return reader.scanner().distance(table, tip().point().entries(), state.entries());
    }

    /** The newest runs. They stay with this object. */
    RunSet tip() throws IOException {
        return tip != null ? tip : open();
    }

    private RunSet open() throws IOException {
        long blocks = state.published().blocks();
        if (saved == null) {
            try {
                saved = files.load(state.ledger(), blocks, true);
            } catch (CorruptRunException e) {
                LOG.warn("the runs of proved table '{}' are built again: {}", table, e.getMessage());
            }
        }
        files.deleteAllBut(saved);
        if (saved != null) {
            return moveTo(saved.retain());
        }
        return moveTo(RunSet.empty(Ledger.GENESIS));
    }

    private RunSet moveTo(RunSet next) {
        if (tip != null) {
            tip.release();
        }
        tip = next;
        long distance = next.point().entries() - reached;
        if (distance > 0 && next.entries() > merged) {
            share = (double) (next.entries() - merged) / distance;
        }
        reached = next.point().entries();
        passed = reached;
        merged = next.entries();
        return next;
    }

    /** Adds a part of what the runs lack of the first blocks. */
    void step(long blocks) throws IOException {
        RunSet before = tip();
        moveTo(reader.step(before, blocks, List.of(), sequence -> passed = sequence));
        saveIfDue();
    }

    /** The newest runs, with at least this many blocks. They stay with this object. */
    RunSet reach(long blocks) throws IOException {
        while (tip().point().blocks() < blocks) {
            step(blocks);
        }
        return tip();
    }

    /**
     * The runs after this many blocks; the caller releases them. Runs are never split, so the result is null if both
     * the newest runs and the older ones have later entries.
     */
    @Nullable
    RunSet after(long blocks, @Nullable RunSet older) throws IOException {
        if (tip().isWithin(blocks)) {
            return reach(blocks).retain();
        }
        if (older == null || !older.isWithin(blocks)) {
            return null;
        }
        RunSet runSet = older.retain();
        while (runSet.point().blocks() < blocks) {
            RunSet before = runSet;
            try {
                runSet = reader.step(before, blocks, tip().runs());
            } finally {
                before.release();
            }
        }
        return runSet;
    }

    /**
     * The point before the table's next entry, or after this many blocks if that is earlier.
     *
     * @param count the number of the table's entries before {@code from}
     */
    LedgerPoint unchangedUntil(long count, LedgerPoint from, long blocks) throws IOException {
        RunSet newest = tip();
        boolean same = newest.entries() == count;
        LedgerPoint start = same && newest.point().blocks() > from.blocks() ? newest.point() : from;
        LedgerPoint end = start.blocks() < blocks ? reader.unchangedUntil(start, blocks) : start;
        if (same && end.blocks() > newest.point().blocks()) {
            moveTo(newest.retain().at(end));
            saveIfDue();
        }
        return end;
    }

    private void saveIfDue() throws IOException {
        RunSet newest = tip();
        boolean holdsOldFiles = saved != null
                && saved.runs().stream()
                        .anyMatch(run ->
                                !run.fileName().isEmpty() && !newest.runs().contains(run));
        if (holdsOldFiles || unsaved() >= UNSAVED_MAX) {
            save(newest);
        }
    }

    /**
     * The runs that have a file which {@code RUNS} does not name yet, or any more. The caller releases them.
     *
     * @param older the runs of the last root, or null
     */
    List<SortedRun> retainUnsavedFiles(@Nullable RunSet older) {
        List<SortedRun> named = saved == null ? List.of() : saved.runs();
        return Stream.concat(Stream.ofNullable(tip), Stream.ofNullable(older))
                .flatMap(set -> set.runs().stream())
                .filter(run -> !run.fileName().isEmpty() && !named.contains(run))
                .distinct()
                .map(SortedRun::retain)
                .toList();
    }

    /** How many entries of the ledger the next open would pass again. */
    private long unsaved() throws IOException {
        return reader.scanner()
                .distance(table, saved == null ? 0 : saved.point().entries(), reached);
    }

    private void save(RunSet runSet) throws IOException {
        files.save(runSet);
        if (saved != null) {
            saved.release();
        }
        saved = runSet.retain();
    }

    /** Begins again with the first block, because the runs are damaged. */
    void reset() throws IOException {
        moveTo(RunSet.empty(Ledger.GENESIS));
        if (saved != null) {
            saved.release();
            saved = null;
        }
        files.forget();
    }

    /**
     * Closes the files.
     *
     * @param keep whether the next open continues with them; otherwise they are deleted
     */
    void close(boolean keep) throws IOException {
        try {
            reader.merger().discardEarly();
            if (keep && tip != null && !state.hasFailed() && (saved == null || unsaved() > 0)) {
                save(tip);
            }
        } finally {
            if (saved != null) {
                if (keep) {
                    saved.runs().forEach(SortedRun::keep);
                }
                saved.release();
            }
            if (tip != null) {
                tip.release();
            }
            saved = null;
            tip = null;
        }
    }
}
