package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.db.find.QueryMatcher;
import java.io.IOException;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Compares the values of changed records with the conditions of a query, and counts the gaps as a search does.
 *
 * <p>Threading: one thread at a time.
 *
 * @hidden
 */
@Internal
public final class ChangeFilter {
    private final QueryMatcher matcher;
    private long compared;

    /** @param work counts the elements of long values */
    public ChangeFilter(DiffQuery query, IntConsumer work) {
        this.matcher =
                new QueryMatcher(Query.of(query.table()).where(query.where()).criteria(), work);
    }

    /** Whether a value meets the conditions. Null is one that was erased. */
    public boolean matches(byte[] key, byte @Nullable [] value) {
        boolean found = matcher.place(value) != null;
        matcher.recordGaps(key, value, found);
        return found;
    }

    /**
     * Ends a record, and returns whether the query lists it. Its gaps count if only the conditions can leave it out.
     */
    public boolean end(ChangeBuilder<?> change) throws IOException {
        boolean listed = change.end();
        compared = matcher.settleGaps(change.hasWantedEvent());
        return listed;
    }

    /** Counts the gaps of all values so far, for a caller that ends no records. */
    public void keepGaps() {
        compared = matcher.settleGaps(true);
    }

    /** Totals that have only the gaps. */
    public DiffTotals gaps() {
        return DiffTotals.NONE.withGaps(
                compared,
                matcher.completed(new Hits(List.of(), 0, true, compared, null)).gaps());
    }
}
