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
 * Runs steps one at a time: when it is woken, and when the time that the last step has asked for is over.
 *
 * <p>Threading: any thread. Each step sees what the steps before it wrote.
 */
final class SerialWorker {
    /** In place of a time: only {@link #wake} begins the next step. */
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

    /** Whether somebody asked for work since the current step began. */
    @GuardedBy("this")
    private boolean woken;

    @GuardedBy("this")
    private @Nullable Future<?> timer;

    /** When the step that is queued or timed should begin. */
    @GuardedBy("this")
    private long dueAt;

    /**
     * @param shared threads that others use as well; null for a thread of its own, which starts with the first step
     * @param step does a piece of work, and returns the nanoseconds until the next one, or {@link #NEVER}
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

    /** Says that there is work. */
    synchronized void wake() {
        woken = true;
        if (!cancelled && !queued && running == null) {
            queued = true;
            long now = clock.nanos();
            dueAt = timer != null && dueAt - now < 0 ? dueAt : now;
            threads.execute(this::run);
        }
    }

    /** Sets the time of the next step. */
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

    /** How long a step that is due has waited for a thread. */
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

    /** Begins no more steps. */
    synchronized void cancel() {
        cancelled = true;
        clearTimer();
        if (ownsThreads) {
            threads.shutdown();
        }
    }

    /** Interrupts the current step. */
    synchronized void interrupt() {
        if (running != null) {
            running.interrupt();
        }
    }

    /** Waits for the end of the current step, even if the caller is interrupted. */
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
