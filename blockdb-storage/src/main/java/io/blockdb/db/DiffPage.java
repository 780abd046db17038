package io.blockdb.db;

import io.blockdb.base.RecordText;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of the changes between two moments. The work for a page is limited, so it may be short or empty and still have
 * a next one.
 *
 * @param changes in the order of their keys; none if totals were asked for
 * @param totals of this page, if they were asked for. It always has the {@linkplain DiffTotals#gaps gaps}. Those of a
 *     list may also count records of the next page
 * @param next for {@link DiffQuery#after}; null if this is the last page
 * @param examined how many entries of the ledger and the index were read
 */
public record DiffPage(List<RecordChange> changes, DiffTotals totals, byte @Nullable [] next, long examined) {
    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
