package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.ReadOnlyException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Stalls writes while too many memtables wait to be flushed, or too many level-0 SSTables wait to be compacted. This
 * bounds the memory, and the number of SSTables that a read must search. It is the last resort: the write throttle
 * slows writers long before.
 *
 * <p>Threading: thread-safe.
 */
public final class WriteStallController {
    /** The index's monitor, on which stalled writers wait. It is notified whenever a stall may have ended. */
    private final Object monitor;

    private final BooleanSupplier hasCapacity;
    private final Runnable wakeMaintenance;

    /**
     * The number of flush requests so far. Each stalled writer makes one, and only a flush that begins afterwards
     * serves it.
     */
    private volatile long flushRequests;

    /** The value of {@link #flushRequests} when the latest flush attempt began. */
    private volatile long requestsBegun;

    /**
     * The number of the latest request whose flush keeps failing. Writers with a request up to this one stop waiting. A
     * single failure that is followed by a success does not count.
     */
    @GuardedBy("monitor")
    private long requestsFailed;

    @GuardedBy("monitor")
    private @Nullable Throwable flushFailure;

    private volatile boolean flushFailing;

    /** The {@link System#nanoTime} at which the current stall began; null if no writer is stalled. */
    private volatile @Nullable Long stalledSince;

    private volatile long stalls;
    private volatile long stallMicros;

    /**
     * Creates the controller of one index.
     *
     * @param monitor notified whenever the result of {@code hasCapacity} may have changed
     * @param hasCapacity returns whether writes may proceed
     */
    WriteStallController(Object monitor, BooleanSupplier hasCapacity, Runnable wakeMaintenance) {
        this.monitor = monitor;
        this.hasCapacity = hasCapacity;
        this.wakeMaintenance = wakeMaintenance;
    }

    /**
     * Blocks while writes are stalled. Returns at once if the index has failed or is being closed.
     *
     * @throws ReadOnlyException if flushing keeps failing. The call triggers one more attempt, without the usual retry
     *     delay, and does not wait for later ones
     */
    public void await() throws ReadOnlyException {
        if (hasCapacity.getAsBoolean()) {
            return;
        }
        long begin = System.nanoTime();
        boolean interrupted = false;
        Throwable rejectionCause;
        synchronized (monitor) {
            stalls++;
            stalledSince = begin;
            long request = flushRequests + 1;
            flushRequests = request;
            wakeMaintenance.run();
            while (!hasCapacity.getAsBoolean() && requestsFailed < request) {
                try {
                    monitor.wait();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            stalledSince = null;
            stallMicros += (System.nanoTime() - begin) / 1000;
            rejectionCause = hasCapacity.getAsBoolean() ? null : flushFailure;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        if (rejectionCause != null) {
            throw new ReadOnlyException(
                    "the database accepts no writes until its index can be flushed; it keeps trying: "
                            + rejectionCause.getMessage(),
                    rejectionCause);
        }
    }

    /** Returns whether a stalled writer waits for a flush that has not begun. Takes no lock. */
    boolean isFlushRequested() {
        return flushRequests > requestsBegun;
    }

    /**
     * Records that a flush attempt begins. If it fails, {@link #flushFailed} releases the writers that are stalled now.
     */
    void flushBegins() {
        synchronized (monitor) {
            requestsBegun = flushRequests;
        }
    }

    /** Records that flushing keeps failing, and rejects the writes that were stalled when the last attempt began. */
    void flushFailed(Throwable cause) {
        synchronized (monitor) {
            requestsFailed = requestsBegun;
            flushFailure = cause;
            flushFailing = true;
            monitor.notifyAll();
        }
    }

    void flushSucceeded() {
        flushFailing = false;
    }

    /**
     * Returns whether flushing keeps failing. Throttling a write would then only postpone its rejection. Takes no lock.
     */
    boolean isFlushFailing() {
        return flushFailing;
    }

    /** Returns the duration of the current stall in milliseconds, or -1 if no writer is stalled. */
    public long waitingMillis() {
        Long since = stalledSince;
        return since == null ? -1 : (System.nanoTime() - since) / 1_000_000;
    }

    /** Returns the number of write stalls since the database was opened. */
    public long stalls() {
        return stalls;
    }

    /** Returns the total duration of the finished write stalls, in microseconds. */
    public long stallMicros() {
        return stallMicros;
    }
}
