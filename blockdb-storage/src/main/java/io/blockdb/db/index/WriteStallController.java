package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.ReadOnlyException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets writers wait while too much of the index waits to be flushed or compacted. This bounds the memory and the number
 * of SSTables that a read must search. It is the last bound: the throttle slows writers long before.
 *
 * <p>Threading: any thread.
 */
public final class WriteStallController {
    /** Notified whenever there may be room. */
    private final Object monitor;

    private final BooleanSupplier hasRoom;
    private final Runnable wakeMaintenance;

    /** Number of writers that had to wait for room. Each asks for a flush that begins after its request. */
    private volatile long flushRequests;

    /** The requests that were there when the newest flush began. */
    private volatile long requestsBegun;

    /** The requests whose flush keeps failing. A single failure that is followed by a success does not count. */
    @GuardedBy("monitor")
    private long requestsFailed;

    @GuardedBy("monitor")
    private @Nullable Throwable flushFailure;

    private volatile boolean flushFailing;

    /** When the present stall began; null if nobody waits. */
    private volatile @Nullable Long stalledSince;

    private volatile long stalls;
    private volatile long stallMicros;

    /** @param monitor notified whenever the answer of {@code hasRoom} may have changed */
    WriteStallController(Object monitor, BooleanSupplier hasRoom, Runnable wakeMaintenance) {
        this.monitor = monitor;
        this.hasRoom = hasRoom;
        this.wakeMaintenance = wakeMaintenance;
    }

    /**
     * Waits until there is room. Returns at once if the index has failed or is closed.
     *
     * @throws ReadOnlyException if flushing keeps failing. The caller has it tried once more, without the usual delay,
     *     and does not wait for further tries
     */
    public void await() throws ReadOnlyException {
        if (hasRoom.getAsBoolean()) {
            return;
        }
        long begin = System.nanoTime();
        boolean interrupted = false;
        Throwable refusal;
        synchronized (monitor) {
            stalls++;
            stalledSince = begin;
            long request = flushRequests + 1;
            flushRequests = request;
            wakeMaintenance.run();
            while (!hasRoom.getAsBoolean() && requestsFailed < request) {
                try {
                    monitor.wait();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            stalledSince = null;
            stallMicros += (System.nanoTime() - begin) / 1000;
            refusal = hasRoom.getAsBoolean() ? null : flushFailure;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        if (refusal != null) {
            throw new ReadOnlyException(
                    "the database accepts no writes until its index can be flushed; it keeps trying: "
                            + refusal.getMessage(),
                    refusal);
        }
    }

    /** Whether a writer waits for a flush that has not begun. Takes no lock. */
    boolean isFlushRequested() {
        return flushRequests > requestsBegun;
    }

    /** A flush begins. If it fails, {@link #flushFailed} answers the writers that wait now. */
    void flushBegins() {
        synchronized (monitor) {
            requestsBegun = flushRequests;
        }
    }

    /** Flushing keeps failing. Notifies those who waited for it when it began. */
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

    /** Whether flushing keeps failing. A delay would then only put off the refusal. Takes no lock. */
    boolean isFlushFailing() {
        return flushFailing;
    }

    /** For how many milliseconds the committer has been waiting; -1 if it does not wait. */
    public long waitingMillis() {
        Long since = stalledSince;
        return since == null ? -1 : (System.nanoTime() - since) / 1_000_000;
    }

    /** How often a writer had to wait. */
    public long stalls() {
        return stalls;
    }

    /** How long writers have waited, in microseconds. */
    public long stallMicros() {
        return stallMicros;
    }
}
