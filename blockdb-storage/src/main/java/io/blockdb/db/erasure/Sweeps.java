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
 * Runs the sweeps of several tables through one view together. A failure ends only its own sweep.
 *
 * <p>Threading: one thread.
 */
final class Sweeps {
    private final ReadView view;
    private final SharedScan<TableSweep> shared;

    /** Those that have more to read. */
    private final Set<TableSweep> open;

    private @Nullable IOException failure;

    Sweeps(ReadView view, Collection<TableSweep> sweeps) {
        this.view = view;
        this.shared = new SharedScan<>(view.state().scanner());
        this.open = new LinkedHashSet<>(sweeps);
    }

    /** Reads some rounds of the shared scan, each of about a megabyte. */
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

    /** Reads no further for a sweep. */
    void end(TableSweep sweep) {
        open.remove(sweep);
    }

    boolean hasMore() {
        return !open.isEmpty();
    }

    /** As {@link SharedScan.Round#moreOrThrow}. */
    boolean moreOrThrow() throws IOException {
        return new SharedScan.Round(hasMore(), failure).moreOrThrow();
    }
}
