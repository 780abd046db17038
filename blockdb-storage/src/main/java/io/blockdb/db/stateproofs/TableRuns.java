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
 * Holds the current sorted runs of a proved table (the <i>tip</i>), extends them, and periodically saves them so that
 * the next open can resume from there.
 *
 * <p>Threading: not thread-safe, except for {@link #reached}, {@link #position} and {@link #mergeLagSeconds}.
 */
final class TableRuns {
    private static final Logger LOG = LoggerFactory.getLogger(TableRuns.class);

    /**
     * The runs are saved after scanning this many ledger entries, which bounds the work to be repeated after a crash.
     */
    private static final long UNSAVED_MAX = 1_000_000;

    private final LedgerState state;
    private final TableName table;
    private final RunFiles files;
    private final TableEntryReader reader;

    private @Nullable RunSet tip;
    private @Nullable RunSet saved;
    private volatile long reached;

    /**
     * The ledger sequence up to which the scan has advanced. Unlike {@link #reached}, it is also updated during a
     * {@link #step}.
     */
    private volatile long passed;

    /** The number of the table's entries in the current runs. */
    private volatile long merged;

    /** The fraction of the scanned ledger entries that belonged to this table, in the last step that added any. */
    private volatile double share = 1;

    TableRuns(LedgerState state, RunFiles files, TableEntryReader reader) {
        this.state = state;
        this.table = reader.table();
        this.files = files;
        this.reader = reader;
    }

    /** Returns the ledger sequence (exclusive) up to which the runs are built. */
    long reached() {
        return reached;
    }

    /** Returns a ledger sequence before which all of the table's entries have been read. */
    long position() throws IOException {
        return reader.scanner().nextKnown(table, passed);
    }

    /**
     * Returns the seconds of work by which the table's large merges lag behind its writers. The number of unread
     * entries is an estimate.
     */
    double mergeLagSeconds() throws IOException {
        long known = merged;
        long unread = Math.max(0, state.entries() - reader.scanner().nextKnown(table, reached));
        return reader.merger().lateSeconds(known, known + (long) (share * unread));
    }

    /** Returns the number of ledger entries that must still be scanned to bring the runs up to date. */
    long entriesBehind() throws IOException {
        return reader.scanner().distance(table, tip().point().entries(), state.entries());
    }

    /** Returns the current runs, loading the saved ones on the first call. The caller gets no reference of its own. */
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

    /** Extends the runs by a bounded amount towards {@code blocks} blocks, and saves them if that is due. */
    void step(long blocks) throws IOException {
        RunSet before = tip();
        moveTo(reader.step(before, blocks, List.of(), sequence -> passed = sequence));
        saveIfDue();
    }

    /**
     * Extends the runs until they cover at least {@code blocks} blocks, and returns them. The caller gets no reference
     * of its own.
     */
    RunSet reach(long blocks) throws IOException {
        while (tip().point().blocks() < blocks) {
            step(blocks);
        }
        return tip();
    }

    /**
     * Returns the runs for the table's state after {@code blocks} blocks, which the caller must release. They are built
     * from the current runs if possible, and otherwise from {@code older}. Runs cannot shrink, so the result is null if
     * both contain later entries.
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
     * Returns the start of the next block after {@code from} that changes the table, scanning no further than
     * {@code blocks} blocks. The current runs advance over the unchanged blocks.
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
     * Returns the runs in use whose files {@code RUNS} does not list. The caller must release them.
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

    /**
     * Returns the number of ledger entries that the next open would have to scan again if the runs were not saved now.
     */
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

    /** Discards corrupt runs, including the saved ones, so that they are rebuilt from block 0. */
    void reset() throws IOException {
        moveTo(RunSet.empty(Ledger.GENESIS));
        if (saved != null) {
            saved.release();
            saved = null;
        }
        files.forget();
    }

    /**
     * Releases all runs.
     *
     * @param keep whether to save the runs for the next open. Otherwise their files are deleted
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
