package io.blockdb.db.commit;

import io.blockdb.db.state.LedgerState;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * Syncs the ledger of a database whose writes return before they are synced: once an interval, and earlier if {@value
 * #BYTES} bytes were written since the last sync. The byte limit keeps each sync short. Otherwise a caller that has to
 * wait for a sync, such as the committer when a segment is full, would wait for the writes of a whole interval.
 *
 * <p>Threading: uses its own thread; {@link #written} may be called from any thread.
 */
final class BackgroundSync {
    /** About what a disk writes in ten milliseconds. */
    private static final long BYTES = 4 << 20;

    private final LedgerState state;
    private final long intervalNanos;
    private final Thread thread;
    /** Whether the thread was woken early and has not synced since. */
    private final AtomicBoolean asked = new AtomicBoolean();

    private volatile boolean stopping;

    BackgroundSync(LedgerState state, long intervalMillis) {
        this.state = state;
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(intervalMillis);
        this.thread = new Thread(this::run, "blockdb-sync");
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        while (!stopping) {
            if (!asked.get()) {
                LockSupport.parkNanos(this, intervalNanos);
            }
            try {
                state.sync();
            } catch (IOException | RuntimeException | Error e) {
                state.fail(e);
                return;
            }
            asked.set(false);
        }
    }

    /** Called after a write. Wakes the thread if there is enough to sync. */
    void written() {
        if (state.ledger().unsyncedBytes() >= BYTES && !asked.getAndSet(true)) {
            LockSupport.unpark(thread);
        }
    }

    /** Makes the thread sync once more and end, and waits for it. */
    void stop() throws InterruptedException {
        stopping = true;
        LockSupport.unpark(thread);
        thread.join();
    }
}
