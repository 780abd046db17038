package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the background work of one database in steps, one at a time, on threads that other databases may use as well.
 *
 * <p>Threading: any thread. Each step sees what the steps before it wrote.
 */
final class SerialWorker {
    private final ScheduledExecutorService threads;
    private final Step step;
    private final LongSupplier pause;

    @GuardedBy("this")
    private boolean started;

    @GuardedBy("this")
    private boolean stopped;

    @GuardedBy("this")
    private boolean queued;

    @GuardedBy("this")
    private boolean running;

    /** Whether somebody asked for work since the current step began. */
    @GuardedBy("this")
    private boolean woken;

    @GuardedBy("this")
    private @Nullable Future<?> retry;

    /** A piece of the work. */
    @FunctionalInterface
    interface Step {
        /** Does it, and answers whether there may be more to do at once. */
        boolean run();
    }

    /** @param pause nanoseconds until failed work is tried again; {@link Long#MAX_VALUE} if nothing has failed */
    SerialWorker(ScheduledExecutorService threads, Step step, LongSupplier pause) {
        this.threads = threads;
        this.step = step;
        this.pause = pause;
    }

    synchronized void start() {
        started = true;
        wake();
    }

    /** Says that there is work. */
    synchronized void wake() {
        woken = true;
        if (started && !stopped && !queued && !running) {
            queued = true;
            threads.execute(this::run);
        }
    }

    private void run() {
        synchronized (this) {
            queued = false;
            if (stopped) {
                return;
            }
            running = true;
            woken = false;
        }
        boolean more = false;
        try {
            more = step.run();
        } finally {
            stepEnded(more);
        }
    }

    private synchronized void stepEnded(boolean more) {
        running = false;
        notifyAll();
        if (retry != null) {
            retry.cancel(false);
            retry = null;
        }
        long nanos = pause.getAsLong();
        if (more || woken) {
            wake();
        } else if (nanos < Long.MAX_VALUE && !stopped) {
            retry = threads.schedule(this::wake, nanos, TimeUnit.NANOSECONDS);
        }
    }

    /** Begins no more steps, and waits for the end of the current one. */
    synchronized void stop() {
        stopped = true;
        if (retry != null) {
            retry.cancel(false);
        }
        boolean interrupted = false;
        while (running) {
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
