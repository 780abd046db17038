package io.blockdb.ledger;

import io.blockdb.io.MapPolicy;
import java.io.IOException;

/**
 * Starts asynchronous read-ahead of a scan's next values when the database is larger than memory. The values of
 * adjacent keys are far apart in the ledger, so each needs its own disk read. Prefetching only fills the page cache:
 * the scan still reads and checks each value as usual.
 *
 * <p>Threading: thread-safe.
 */
public final class DiskPrefetcher {
    private final SegmentPool pool;
    private final MapPolicy policy;

    /**
     * The number of consecutive values that the most recent scan has read, counted up to the size of one batch. It is
     * only a heuristic, so races are harmless.
     */
    private int lastScanLength;

    DiskPrefetcher(SegmentPool pool, MapPolicy policy) {
        this.pool = pool;
        this.policy = policy;
    }

    public boolean isNeeded() {
        return !policy.usesMaps();
    }

    /**
     * Returns how many values to prefetch for a scan that has read {@code valuesRead} consecutive values, at most one
     * batch. A new scan is assumed to be as long as the previous scan, because applications read pages of a fixed size.
     * A scan that continues prefetches as many values as it has already read, so its wasted reads never exceed its
     * useful ones.
     */
    public int valuesAhead(long valuesRead) {
        return (int) Math.min(ValueBatch.VALUES_MAX, valuesRead == 0 ? lastScanLength : valuesRead);
    }

    /** Records how many consecutive values a scan has read so far, to predict the length of the next scan. */
    public void scanned(long values) {
        if (values <= ValueBatch.VALUES_MAX) {
            lastScanLength = (int) values;
        }
    }

    /**
     * Asks the operating system to read the first {@code count} values into the page cache, and returns without
     * waiting.
     */
    public void start(ValueLocation[] locations, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            try (Segment segment = pool.acquire(locations[i].segment())) {
                segment.prefetch(locations[i]);
            }
        }
    }
}
