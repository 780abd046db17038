package io.blockdb.db.search;

import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.find.Criteria;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.View;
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
final class Detour implements Closeable {
    /** This much work is allowed with any table. */
    private static final long WORK_MIN = 10_000;

    private final View view;
    private final Criteria query;
    private final SearchBudget budget;
    private @Nullable KeyCursor keys;
    private long counted;
    private long work;
    private long allowed = WORK_MIN;

    /** Ends the use of an index. */
    static final class TooLong extends RuntimeException {
        private static final long serialVersionUID = 1;

        TooLong(@Nullable IOException cause) {
            super(null, cause, false, false);
        }
    }

    Detour(View view, Criteria query, SearchBudget budget) {
        this.view = view;
        this.query = query;
        this.budget = budget;
    }

    /** Counts work. Throws {@link TooLong} if reading the table is cheaper. */
    void add(int more) {
        budget.work(more);
        work += more;
        while (work > allowed && counted <= query.scanMax()) {
            allowed += SearchBudget.workOfEntry(nextValueLength());
            counted++;
        }
        // The table has too many keys to be read. The work is limited all the same.
        if (work > allowed && work / SearchBudget.WORK_OF_KEY > Query.SCAN_MAX) {
            throw new TooLong(null);
        }
    }

    private int nextValueLength() {
        try {
            if (keys == null) {
                keys = view.cursor(query.table(), KeyRange.all(), budget::work);
            }
            if (!keys.next()) {
                throw new TooLong(null);
            }
            return keys.valueLength();
        } catch (IOException e) {
            throw new TooLong(e); // Reading the table reports it.
        }
    }

    @Override
    public void close() {
        if (keys != null) {
            keys.close();
        }
    }
}
