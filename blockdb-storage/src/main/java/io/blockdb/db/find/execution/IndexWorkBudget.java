package io.blockdb.db.find.execution;

import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.find.ParsedQuery;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.ReadView;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Makes a query abandon a secondary index once the index's overhead exceeds the cost of a table scan. The overhead
 * consists of catching the index up, and of skipping outdated entries and duplicates from arrays. It is measured in
 * index entries.
 *
 * <p>To estimate the cost of a scan, this class steps through the table's keys as the overhead grows. Each key raises
 * the budget by the cost of reading its record. When the keys run out, the budget is exhausted.
 *
 * <p>Threading: not thread-safe.
 */
final class IndexWorkBudget implements Closeable {
    /** The overhead, in index entries, that is allowed however small the table is. */
    private static final long WORK_MIN = 10_000;

    private final ReadView view;
    private final ParsedQuery query;
    private final SearchBudget budget;
    private @Nullable KeyCursor keys;
    private long counted;
    private long work;
    private long allowed = WORK_MIN;

    /** Thrown to make a query abandon its secondary index, and scan the table instead. */
    static final class BudgetExceededException extends RuntimeException {
        private static final long serialVersionUID = 1;

        BudgetExceededException(@Nullable IOException cause) {
            super(null, cause, false, false);
        }
    }

    IndexWorkBudget(ReadView view, ParsedQuery query, SearchBudget budget) {
        this.view = view;
        this.query = query;
        this.budget = budget;
    }

    /** Charges overhead, in index entries. Throws {@link BudgetExceededException} if a table scan would be cheaper. */
    void add(int more) {
        budget.work(more);
        work += more;
        while (work > allowed && counted <= query.scanMax()) {
            allowed += SearchBudget.workOfEntry(nextValueLength());
            counted++;
        }
        // The table has more keys than the query may scan, so the budget cannot grow further. A fixed limit still
        // applies.
        if (work > allowed && work / SearchBudget.WORK_OF_KEY > Query.SCAN_MAX) {
            throw new BudgetExceededException(null);
        }
    }

    private int nextValueLength() {
        try {
            if (keys == null) {
                keys = view.cursor(query.table(), KeyRange.all(), budget::work);
            }
            if (!keys.next()) {
                throw new BudgetExceededException(null);
            }
            return keys.valueLength();
        } catch (IOException e) {
            throw new BudgetExceededException(e); // The table scan will report the error.
        }
    }

    @Override
    public void close() {
        if (keys != null) {
            keys.close();
        }
    }
}
