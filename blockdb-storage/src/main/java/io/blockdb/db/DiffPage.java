package io.blockdb.db;

import io.blockdb.base.RecordText;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of the changes between two snapshots, as returned by {@link Snapshot#diff(Snapshot, DiffQuery)}. The work
 * per page is bounded, so a page may be short or empty although more changes follow. Continue until {@code next} is
 * null.
 *
 * @param changes the changed records, in key order; empty if the query requests only totals
 * @param totals the counts and sums for this page, if the query requests them. They always include the
 *     {@linkplain DiffTotals#gaps missing and unreadable fields}. If records are listed, those field counts may also
 *     include records of the next page
 * @param next the position to pass to {@link DiffQuery#after} for the next page; null if this is the last page
 * @param examined the number of ledger and index entries that were read for this page
 */
public record DiffPage(List<RecordChange> changes, DiffTotals totals, byte @Nullable [] next, long examined) {
    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
