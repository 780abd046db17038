package io.blockdb.db.stateproofs;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.proof.StateTree;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The sorted runs of a proved table at one point in the ledger. The holder of a set has one reference to each run, and
 * must release it.
 *
 * @param runs oldest first, in the order of {@link StateTree#schedule}
 * @param point the runs contain exactly the table's entries before this point
 * @param changedAt the height of the block with the table's last entry, plus one; 0 if the table has no entries
 */
record RunSet(List<SortedRun> runs, LedgerPoint point, long changedAt) {
    /** Returns the set for a table that has no entry before {@code point}. */
    static RunSet empty(LedgerPoint point) {
        return new RunSet(List.of(), point, 0);
    }

    long entries() {
        return runs.isEmpty() ? 0 : runs.get(runs.size() - 1).span().end();
    }

    List<SortedRun> newestFirst() {
        List<SortedRun> reversed = new ArrayList<>(runs);
        Collections.reverse(reversed);
        return reversed;
    }

    Hash root() {
        return StateTree.root(
                newestFirst().stream().map(run -> run.head().hash().toBytes()).toList());
    }

    /**
     * Returns whether all entries of the runs lie in the first {@code blocks} blocks. Only then can the runs be
     * extended to the table's state at that size, because they cannot shrink.
     */
    boolean isWithin(long blocks) {
        return changedAt <= blocks;
    }

    /**
     * Returns the same runs, labelled with a later point up to which the table is unchanged. This set's references pass
     * to the result.
     */
    RunSet at(LedgerPoint later) {
        return new RunSet(runs, later, changedAt);
    }

    RunSet retain() {
        runs.forEach(SortedRun::retain);
        return this;
    }

    void release() {
        runs.forEach(SortedRun::release);
    }
}
