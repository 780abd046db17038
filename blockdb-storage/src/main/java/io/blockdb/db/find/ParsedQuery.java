package io.blockdb.db.find;

import io.blockdb.base.TableName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parsed form of a {@code Query}: its conditions, sort order and output columns.
 *
 * @param isCounting whether all matches are only counted or aggregated, and none is listed
 * @param after the {@link SearchPosition} after which a list of entries continues; null for the first page
 * @param afterGroup the position after which a list of groups continues; null for the first page
 */
public record ParsedQuery(
        TableName table,
        WhereClause where,
        List<SortField> sortFields,
        QueryOutputs outputs,
        int limit,
        long scanMax,
        boolean isCounting,
        boolean mayUseIndex,
        byte @Nullable [] after,
        byte @Nullable [] afterGroup) {
    /** Returns the range conditions, which a secondary index can serve. */
    public List<FieldRange> ranges() {
        return where.ranges();
    }

    /**
     * Returns whether the query must parse each value, because it has output columns or conditions other than ranges.
     */
    public boolean needsValues() {
        return !where.rest().isEmpty() || !outputs.columns().isEmpty();
    }
}
