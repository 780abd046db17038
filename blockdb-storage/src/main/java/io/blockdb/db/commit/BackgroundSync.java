package io.blockdb.db.commit;

import io.blockdb.db.state.LedgerState;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * The background fsync of a database that acknowledges writes before they are durable ({@code wal_sync_interval} above
 * 0). Syncs the ledger once per interval, and earlier once {@value #UNSYNCED_BYTES_MAX} bytes are unsynced. The byte
 * limit keeps each fsync short. Without it, a thread that must wait for an fsync, such as the committer when a segment
 * is full, would wait for the writes of a whole interval. A failed fsync makes the database read-only.
 *
 * <p>Threading: runs on its own thread. Any thread may call {@link #written}.
 */
final class BackgroundSync {
    /** The number of unsynced bytes that triggers an early fsync: about what a disk writes in ten milliseconds. */
    private static final long UNSYNCED_BYTES_MAX = 4 << 20;

    private final LedgerState state;
    private final long intervalNanos;
    private final Thread thread;
    /** Whether a writer has requested an early fsync that has not finished yet. */
    private final AtomicBoolean syncRequested = new AtomicBoolean();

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
            if (!syncRequested.get()) {
                LockSupport.parkNanos(this, intervalNanos);
            }
            try {
                state.sync();
            } catch (IOException | RuntimeException | Error e) {
                state.fail(e);
                return;
            }
            syncRequested.set(false);
        }
    }

    /** Requests an early fsync if enough bytes are unsynced. Writers call this after each commit. */
    void written() {
        if (state.ledger().unsyncedBytes() >= UNSYNCED_BYTES_MAX && !syncRequested.getAndSet(true)) {
            LockSupport.unpark(thread);
        }
    }

    /**
     * Wakes the sync thread, and waits until it has ended. The thread first finishes the fsync that is running, or does
     * a last one if it was asleep.
     */
    void stop() throws InterruptedException {
        stopping = true;
        LockSupport.unpark(thread);
        thread.join();
    }
}
