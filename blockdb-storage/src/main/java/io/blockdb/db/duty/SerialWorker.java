package io.blockdb.db.duty;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.DaemonThreads;
import io.blockdb.io.Environment;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of a background task one at a time: when it is woken, and when the delay that the last step returned
 * has elapsed.
 *
 * <p>Threading: thread-safe. Each step sees the writes of all earlier steps.
 */
final class SerialWorker {
    /** The delay that schedules no step, so that only {@link #wake} starts the next one. */
    static final long NEVER = Long.MAX_VALUE;

    private final ScheduledExecutorService threads;
    private final boolean ownsThreads;
    private final Environment.Clock clock;
    private final LongSupplier step;

    @GuardedBy("this")
    private boolean cancelled;

    @GuardedBy("this")
    private boolean queued;

    @GuardedBy("this")
    private @Nullable Thread running;

    /** Whether {@link #wake} was called since the current step began, so that another step must follow at once. */
    @GuardedBy("this")
    private boolean woken;

    @GuardedBy("this")
    private @Nullable Future<?> timer;

    /** When the queued or scheduled step is due, in monotonic nanoseconds. */
    @GuardedBy("this")
    private long dueAt;

    /**
     * Creates a worker with no step scheduled.
     *
     * @param shared an executor that is shared with other workers, or null for a dedicated thread, which starts on
     *     first use
     * @param step does one unit of work, and returns the nanoseconds until the next one, or {@link #NEVER}
     */
    SerialWorker(
            String threadName, @Nullable ScheduledExecutorService shared, Environment.Clock clock, LongSupplier step) {
        this.threads = shared == null ? thread(threadName) : shared;
        this.ownsThreads = shared == null;
        this.clock = clock;
        this.step = step;
    }

    static ScheduledExecutorService thread(String name) {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, DaemonThreads.named(name));
        executor.setRemoveOnCancelPolicy(true);
        return executor;
    }

    /** Requests a step as soon as possible. If one is running, another follows it. */
    synchronized void wake() {
        woken = true;
        if (!cancelled && !queued && running == null) {
            queued = true;
            long now = clock.nanos();
            dueAt = timer != null && dueAt - now < 0 ? dueAt : now;
            threads.execute(this::run);
        }
    }

    /**
     * Schedules the next step after a delay, replacing any earlier timer. 0 means at once, and {@link #NEVER} schedules
     * none.
     */
    synchronized void wakeIn(long nanos) {
        clearTimer();
        if (nanos == 0) {
            wake();
        } else if (nanos != NEVER && !cancelled) {
            dueAt = clock.nanos() + nanos;
            timer = threads.schedule(this::wake, nanos, TimeUnit.NANOSECONDS);
        }
    }

    @GuardedBy("this")
    private void clearTimer() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    /** Returns how many nanoseconds a due step has been waiting for a thread; 0 if none is waiting. */
    synchronized long lateNanos() {
        return !cancelled && running == null && (queued || timer != null) ? Math.max(0, clock.nanos() - dueAt) : 0;
    }

    private void run() {
        synchronized (this) {
            queued = false;
            if (cancelled) {
                return;
            }
            running = Thread.currentThread();
            woken = false;
        }
        long next = NEVER;
        try {
            next = step.getAsLong();
        } finally {
            stepEnded(next);
        }
    }

    private synchronized void stepEnded(long next) {
        running = null;
        notifyAll();
        wakeIn(woken ? 0 : next);
    }

    /** Prevents any further step, and shuts down the dedicated thread if there is one. A running step continues. */
    synchronized void cancel() {
        cancelled = true;
        clearTimer();
        if (ownsThreads) {
            threads.shutdown();
        }
    }

    /** Interrupts the running step, if there is one. */
    synchronized void interrupt() {
        if (running != null) {
            running.interrupt();
        }
    }

    /** Waits uninterruptibly for a running step to end. The caller's interrupt flag is preserved. */
    synchronized void awaitStep() {
        boolean interrupted = false;
        while (running != null) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
