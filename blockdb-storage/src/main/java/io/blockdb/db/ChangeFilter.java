package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.db.find.QueryMatcher;
import java.io.IOException;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a diff query's conditions on the values of changed records. Like a search, it counts the values in which a
 * field is missing or unreadable (the gaps).
 *
 * <p>Threading: not thread-safe.
 *
 * @hidden
 */
@Internal
public final class ChangeFilter {
    private final QueryMatcher matcher;
    private long compared;

    /**
     * Creates a filter for the query's conditions.
     *
     * @param work receives units of work as the elements of long values are read, so that the caller can bound its
     *     effort
     */
    public ChangeFilter(DiffQuery query, IntConsumer work) {
        this.matcher =
                new QueryMatcher(Query.of(query.table()).where(query.where()).criteria(), work);
    }

    /** Returns whether a value satisfies the conditions. A null value stands for an erased one, and never matches. */
    public boolean matches(byte[] key, byte @Nullable [] value) {
        boolean found = matcher.place(value) != null;
        matcher.recordGaps(key, value, found);
        return found;
    }

    /**
     * Finishes one record, and returns whether it matches the query. The record's missing fields are counted only if
     * the record passes all filters other than the conditions.
     */
    public boolean end(ChangeBuilder<?> change) throws IOException {
        boolean listed = change.end();
        compared = matcher.settleGaps(change.hasWantedEvent());
        return listed;
    }

    /** Counts the missing fields of all values evaluated so far. This is for callers that do not use {@link #end}. */
    public void keepGaps() {
        compared = matcher.settleGaps(true);
    }

    /**
     * Returns totals that contain only the number of evaluated values, and the fields that were missing or unreadable.
     */
    public DiffTotals gaps() {
        return DiffTotals.NONE.withGaps(
                compared,
                matcher.completed(new Hits(List.of(), 0, true, compared, null)).gaps());
    }
}
