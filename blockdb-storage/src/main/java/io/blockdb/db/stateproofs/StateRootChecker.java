package io.blockdb.db.stateproofs;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.proof.StateRoot;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the roots of one proved table in {@code _state}, and compares each with the root of this node's own runs. The
 * ledger accepts a root without checking its hash, so a node confirms only roots that have passed this comparison.
 *
 * <p>Threading: not thread-safe, except for {@link #problem}.
 */
final class StateRootChecker {
    private static final Logger LOG = LoggerFactory.getLogger(StateRootChecker.class);

    /** The result of {@link #waitingBlocks} if no root is waiting to be checked. It is greater than any block count. */
    static final long NO_ROOT_WAITS = Long.MAX_VALUE;

    /**
     * The number of recent roots that can still be confirmed for other members. A node that has more roots to catch up
     * on checks only the newest.
     */
    private static final int RECENT_MAX = 64;

    private final LedgerState state;
    private final TableName table;
    private final TableRuns runs;
    private final NavigableMap<Long, CheckedRoot> recent = new TreeMap<>();

    /** The runs of the newest root in {@link #recent}; null if no root has been checked. */
    private @Nullable RunSet newest;

    /** The sequence of the table's last {@code _state} entry that was processed, or -1. */
    private long seen = -1;

    private long waitingBlocks = NO_ROOT_WAITS;

    private volatile @Nullable String problem;

    /** A table root that matches this node's own runs, and the ledger point up to which it is known to stay valid. */
    private static final class CheckedRoot {
        final long entries;

        /** The point up to which the table is known to have no entry after the root. */
        LedgerPoint until;

        /** Whether the block at {@link #until} changes the table, so that the root's validity ends there. */
        boolean ended;

        CheckedRoot(RunSet runSet) {
            this.entries = runSet.entries();
            this.until = runSet.point();
        }
    }

    StateRootChecker(LedgerState state, TableName table, TableRuns runs) {
        this.state = state;
        this.table = table;
        this.runs = runs;
    }

    /** Returns a table's newest entry in {@code _state}, or null if it has none. */
    static @Nullable Revision entryOf(LedgerState state, TableName table) throws IOException {
        return state.level() < StateTable.LEVEL
                ? null
                : new ReadView(state, state.entries(), 0, state.damage())
                        .find(SystemTables.STATE, StateTable.key(table));
    }

    static RefusedException notProved(TableName table) {
        return new RefusedException(
                RefusedException.Reason.TABLE_CONFLICT,
                List.of(),
                "table '" + table + "' is not proved; an admin switches that on with 'table alter " + table
                        + " --proved'");
    }

    static StateTable.Entry parse(@Nullable Revision entry) throws IOException {
        return StateTable.parse(entry == null ? null : entry.value());
    }

    /**
     * Checks the table's new roots, up to the {@code _state} entry {@code last}. Returns whether any root was
     * processed, correct or not.
     *
     * @param blocks checking stops before a root that covers more blocks than this
     */
    boolean follow(Revision last, long blocks) throws IOException {
        waitingBlocks = NO_ROOT_WAITS;
        if (last.sequence() <= seen) {
            return false;
        }
        List<Revision> entries = List.of(last);
        if (newest != null) {
            HistoryPage page = new ReadView(state, last.sequence() + 1, 0, null)
                    .history(SystemTables.STATE, last.key(), seen + 1, RECENT_MAX, Long.MAX_VALUE);
            entries = page.next() < 0 ? page.revisions() : entries;
        }
        boolean any = false;
        for (Revision entry : entries) {
            StateRoot root = parse(entry).root();
            if (root == null) {
                clear();
            } else if (root.blocks() > blocks) {
                waitingBlocks = root.blocks();
                break;
            } else {
                check(entry.sequence(), root);
                any = true;
            }
            seen = entry.sequence();
        }
        return any;
    }

    private void check(long sequence, StateRoot root) throws IOException {
        RunSet own = runs.after(root.blocks(), newest);
        // Skip a root that the runs have already passed. The table has changed since that root, so the next proof needs
        // a new one anyway.
        if (own == null) {
            return;
        }
        if (own.entries() != root.entries() || !own.root().equals(root.hash())) {
            problem = "the root of table '" + table + "' at sequence " + sequence + " is false: expected "
                    + own.entries() + " entries and " + own.root() + ", found " + root.entries() + " and "
                    + root.hash() + ". It is not confirmed. Run verify, and switch the table's proofs off and on";
            LOG.error("{}", problem);
            own.release();
            return;
        }
        if (newest != null) {
            newest.release();
        }
        newest = own;
        problem = null;
        recent.put(sequence, new CheckedRoot(own));
        if (recent.size() > RECENT_MAX) {
            recent.pollFirstEntry();
        }
    }

    /** Returns the block count of the root before which {@link #follow} stopped, or {@link #NO_ROOT_WAITS}. */
    long waitingBlocks() {
        return waitingBlocks;
    }

    /** Returns the sequence of the newest root that matched this node's runs, or -1. */
    long newestSequence() {
        return recent.isEmpty() ? -1 : recent.lastKey();
    }

    /** Returns the runs of the newest root that matched. The caller gets no reference of its own. */
    RunSet newestRuns() {
        return Objects.requireNonNull(newest);
    }

    /**
     * Returns a block count up to which the table is unchanged since the root at {@code sequence}; -1 if that is not a
     * recent root that matched here.
     *
     * @param blocks the ledger is scanned for changes up to this block count at most
     */
    long validFor(long sequence, long blocks) throws IOException {
        CheckedRoot root = recent.get(sequence);
        if (root == null) {
            return -1;
        }
        if (!root.ended && root.until.blocks() < blocks) {
            root.until = runs.unchangedUntil(root.entries, root.until, blocks);
            root.ended = root.until.blocks() < blocks;
        }
        return root.until.blocks();
    }

    /** Returns a description of the last root that did not match, or null if there is none or a later one matched. */
    @Nullable
    String problem() {
        return problem;
    }

    /** Forgets all checked roots, and releases their runs. */
    void clear() {
        if (newest != null) {
            newest.release();
        }
        newest = null;
        recent.clear();
        seen = -1;
        waitingBlocks = NO_ROOT_WAITS;
        problem = null;
    }
}
