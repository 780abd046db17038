package io.blockdb.db.find.execution;

import io.blockdb.db.Hits;
import io.blockdb.db.Query;
import io.blockdb.db.SearchLimitException;
import io.blockdb.db.find.IndexRange;
import io.blockdb.db.find.ParsedQuery;
import io.blockdb.db.find.SortField;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts the records that a query reads, and aborts the query when it exceeds its scan limit or its caller cancels it.
 *
 * <p>Threading: not thread-safe.
 */
final class SearchBudget {
    /**
     * The work between two checks for cancellation, in units of one index entry. This much takes a few milliseconds.
     */
    private static final int WORK_BETWEEN_CALLS = 8000;

    /** The cost of reading one record without its value, in units of one index entry. */
    static final int WORK_OF_KEY = 8;

    private final ParsedQuery query;
    private final Runnable checkCancelled;
    private boolean indexed;
    private boolean cancelled;
    private long examined;
    private long workUntilCall;

    /**
     * Creates the budget for one query.
     *
     * @param checkCancelled called regularly. It may throw to abort the query
     */
    SearchBudget(ParsedQuery query, Runnable checkCancelled) {
        this.query = query;
        this.checkCancelled = checkCancelled;
    }

    /** Returns the cost of reading a record whose value has this many bytes, in units of one index entry. */
    static int workOfEntry(int valueLength) {
        return WORK_OF_KEY + valueLength / 64;
    }

    /** Resets the count of records read, because the query is starting to use a secondary index or has abandoned it. */
    void beginAgain() {
        indexed = true;
        examined = 0;
    }

    /**
     * Counts one record as read.
     *
     * @throws SearchLimitException if the query has already reached its scan limit
     */
    void examine(int valueLength) {
        if (examined == query.scanMax()) {
            List<SortField> fields =
                    indexed ? List.of() : IndexRange.suggestedFields(query.ranges(), query.sortFields());
            throw new SearchLimitException("the search stopped at its limit of " + examined + " entries of table "
                    + query.table() + ": "
                    + (fields.isEmpty()
                            ? "search for less, or "
                                    + (examined == Query.SCAN_MAX
                                            ? "run 'blockdb-cli find' on the data directory, which has no limit"
                                            : "raise the limit (--scan-limit)")
                            : "an index of "
                                    + fields.stream().map(SortField::toString).collect(Collectors.joining(", "))
                                    + " would help"));
        }
        work(workOfEntry(valueLength));
        examined++;
    }

    /** Charges work in units of one index entry, and periodically checks for cancellation. */
    void work(int done) {
        workUntilCall -= done;
        if (workUntilCall < 0) {
            workUntilCall = WORK_BETWEEN_CALLS;
            cancelled = true;
            checkCancelled.run();
            cancelled = false;
        }
    }

    /** Returns whether the caller has cancelled the query, by throwing from its callback. */
    boolean isEnded() {
        return cancelled;
    }

    long examined() {
        return examined;
    }

    /** Returns the result of a query that only counts. {@code index} is the name of the index used, or null. */
    Hits counted(long count, @Nullable String index) {
        return new Hits(List.of(), count, true, examined, index);
    }
}
