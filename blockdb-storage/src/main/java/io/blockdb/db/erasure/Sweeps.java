package io.blockdb.db.erasure;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.index.SharedScan;
import io.blockdb.db.state.ReadView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs the retention sweeps of several tables over one snapshot, in a shared scan of the ledger. A failure ends only
 * the sweep in which it occurs.
 *
 * <p>Threading: not thread-safe.
 */
final class Sweeps {
    private final ReadView view;
    private final SharedScan<TableSweep> shared;

    /** The sweeps that have more to read. */
    private final Set<TableSweep> open;

    private @Nullable IOException failure;

    Sweeps(ReadView view, Collection<TableSweep> sweeps) {
        this.view = view;
        this.shared = new SharedScan<>(view.state().scanner());
        this.open = new LinkedHashSet<>(sweeps);
    }

    /** Runs up to this many rounds of the shared scan. Each reads about a megabyte. */
    void read(int rounds) throws IOException {
        for (int round = 0; round < rounds && hasMore(); round++) {
            List<SharedScan.Scan<TableSweep>> scans = new ArrayList<>();
            for (TableSweep sweep : open) {
                scans.add(new SharedScan.Scan<>(sweep, sweep.next()));
            }
            IOException failed = shared.round(scans, view.entries(), this::step).failure();
            failure = failed != null ? failed : failure;
        }
    }

    private boolean step(TableSweep sweep, LedgerPoint until) throws IOException {
        open.remove(sweep);
        boolean more = sweep.step(until);
        if (more) {
            open.add(sweep);
        }
        return more;
    }

    /** Removes a sweep from the scan. */
    void end(TableSweep sweep) {
        open.remove(sweep);
    }

    boolean hasMore() {
        return !open.isEmpty();
    }

    /**
     * Returns whether any sweep has more to read. Once none has, it throws the last failure of a sweep, if there was
     * one.
     */
    boolean moreOrThrow() throws IOException {
        return new SharedScan.Round(hasMore(), failure).moreOrThrow();
    }
}
