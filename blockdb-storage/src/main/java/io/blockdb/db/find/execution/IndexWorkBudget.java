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
 * The work that a search does for an index and that finds nothing: it adds what the index lacks, and passes over old
 * revisions and further elements of arrays. That may cost more than reading the table. So the keys of the table are
 * counted alongside, each of them allows some more work, and the search gives up the index when they run out.
 *
 * <p>Work is measured in entries of an index. Threading: one thread at a time.
 */
final class IndexWorkBudget implements Closeable {
    /** This much work is allowed with any table. */
    private static final long WORK_MIN = 10_000;

    private final ReadView view;
    private final ParsedQuery query;
    private final SearchBudget budget;
    private @Nullable KeyCursor keys;
    private long counted;
    private long work;
    private long allowed = WORK_MIN;

    /** Ends the use of an index. */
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

    /** Counts work. Throws {@link BudgetExceededException} if reading the table is cheaper. */
    void add(int more) {
        budget.work(more);
        work += more;
        while (work > allowed && counted <= query.scanMax()) {
            allowed += SearchBudget.workOfEntry(nextValueLength());
            counted++;
        }
        // The table has too many keys to be read. The work is limited all the same.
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
            throw new BudgetExceededException(e); // Reading the table reports it.
        }
    }

    @Override
    public void close() {
        if (keys != null) {
            keys.close();
        }
    }
}
