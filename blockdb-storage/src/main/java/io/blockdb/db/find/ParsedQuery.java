package io.blockdb.db.find;

import io.blockdb.base.TableName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@code Query} with its conditions, its order and its outputs parsed.
 *
 * @param isCounting whether every entry is visited and none is listed, as for groups
 * @param after where a list of entries continues
 * @param afterGroup where a list of groups continues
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
    /** The conditions that an index can serve. */
    public List<FieldRange> ranges() {
        return where.ranges();
    }

    /** Whether the search needs more of a value than its ranges and its order. */
    public boolean needsValues() {
        return !where.rest().isEmpty() || !outputs.columns().isEmpty();
    }
}
