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
 * Counts the entries that a search reads, and ends it when there are too many or when its caller says so.
 *
 * <p>Threading: one thread at a time.
 */
final class SearchBudget {
    /** Work is measured in entries of an index. So many take a few milliseconds. */
    private static final int WORK_BETWEEN_CALLS = 8000;

    /** The work of reading an entry of the table, without its value. */
    static final int WORK_OF_KEY = 8;

    private final ParsedQuery query;
    private final Runnable goingOn;
    private boolean indexed;
    private boolean ended;
    private long examined;
    private long workUntilCall;

    /** @param goingOn called regularly; an exception ends the search */
    SearchBudget(ParsedQuery query, Runnable goingOn) {
        this.query = query;
        this.goingOn = goingOn;
    }

    /** The work of reading an entry with a value of this length. */
    static int workOfEntry(int valueLength) {
        return WORK_OF_KEY + valueLength / 64;
    }

    /** Counts from zero, because the search begins to use an index or has given it up. */
    void beginAgain() {
        indexed = true;
        examined = 0;
    }

    /** Counts an entry that was read. */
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

    /** Counts any work, and asks the caller from time to time whether the search goes on. */
    void work(int done) {
        workUntilCall -= done;
        if (workUntilCall < 0) {
            workUntilCall = WORK_BETWEEN_CALLS;
            ended = true;
            goingOn.run();
            ended = false;
        }
    }

    /** Whether the caller has ended the search. */
    boolean isEnded() {
        return ended;
    }

    long examined() {
        return examined;
    }

    /** The answer of a search that only counts. */
    Hits counted(long count, @Nullable String index) {
        return new Hits(List.of(), count, true, examined, index);
    }
}
