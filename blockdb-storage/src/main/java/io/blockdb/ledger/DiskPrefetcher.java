package io.blockdb.ledger;

import io.blockdb.io.MapPolicy;
import java.io.IOException;

/**
 * Keeps several reads of a scan in flight when the ledger is larger than the memory. The values of neighbouring keys
 * lie far apart, so each needs a read of its own. This only fills the system's cache; the scan reads and checks each
 * value as usual.
 *
 * <p>Threading: any thread.
 */
public final class DiskPrefetcher {
    private final SegmentPool pool;
    private final MapPolicy policy;

    /** How many values in a row the latest scan has read. It is only a guess, so threads may race. */
    private int lastLength;

    DiskPrefetcher(SegmentPool pool, MapPolicy policy) {
        this.pool = pool;
        this.policy = policy;
    }

    public boolean isNeeded() {
        return !policy.usesMaps();
    }

    /**
     * How many values a scan should ask for next. A new scan is expected to be as long as the last one, because
     * programs read pages of one size. One that goes on doubles its length. So no more is read in vain than scans have
     * used.
     */
    public int valuesAhead(long valuesRead) {
        return (int) Math.min(ValueBatch.VALUES_MAX, valuesRead == 0 ? lastLength : valuesRead);
    }

    /** Notes how many values in a row a scan has read. */
    public void scanned(long values) {
        if (values <= ValueBatch.VALUES_MAX) {
            lastLength = (int) values;
        }
    }

    /** Starts the reads, and does not wait for them. */
    public void start(ValueLocation[] places, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            try (Segment segment = pool.acquire(places[i].segment())) {
                segment.prefetch(places[i]);
            }
        }
    }
}
