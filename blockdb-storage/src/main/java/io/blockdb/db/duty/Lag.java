package io.blockdb.db.duty;

import io.blockdb.io.Environment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Estimates how many seconds a background task that processes the ledger needs to catch up: its backlog divided by its
 * recent speed. {@link #pressure} converts that into backpressure for the {@link WriteThrottle}.
 *
 * <p>Writers are not slowed for a backlog that they have not caused:
 * <ul>
 *   <li>The lag is zero while the task is {@linkplain #BLOCKED blocked} or hangs.
 *   <li>The backlog that builds up in that time is <i>excused</i>, meaning that it does not count as lag. So is the
 *       backlog at startup, and work that must be redone because the task's position moved back. A quarter of the
 *       task's later progress is deducted from the excused amount, so the task catches up even under full load.
 * </ul>
 *
 * <p>Samples are taken only on request, so this costs nothing while there are no writes.
 *
 * <p>Threading: thread-safe.
 */
public final class Lag {
    /**
     * Returned instead of a position if the task has failed, is waiting for another machine, or is doing an initial
     * build.
     */
    public static final long BLOCKED = -1;

    /** The seconds without progress after which background work counts as hanging, and no longer slows writers. */
    public static final double HANGING_SECONDS = 10;

    /** The lag, in seconds, up to which writers are not slowed. */
    private static final double UNTHROTTLED_SECONDS = 1;

    /**
     * The lag, in seconds, at which backpressure is strongest: writers still get 0.3 MB a second. Backlog beyond this
     * many seconds does not count as lag.
     */
    private static final double SECONDS_MAX = 6;

    /** The time constant, in seconds, of the exponential moving average of the task's speed. */
    private static final double AVERAGED_SECONDS = 4;

    private static final double SAMPLE_SECONDS = 0.02;
    private static final int REPAYMENT_DIVISOR = 4;

    private final LongSupplier head;
    private final Position position;
    private final DoubleSupplier extraSeconds;
    private final Runnable wake;
    private final Environment.Clock clock;

    // All further fields are guarded by this object's monitor. Times are in seconds.

    /**
     * Samples of the ledger's end over time, oldest first. They show how long the oldest entry that counts as lag has
     * been waiting.
     */
    private final Deque<Arrival> arrivals = new ArrayDeque<>();

    private boolean progresses;
    private long done;
    private long backlog;
    private long excused;
    private double sampledAt = Double.NEGATIVE_INFINITY;
    private double progressAt;
    private double recentWork;
    private double recentSeconds;
    private double seconds;

    /**
     * Reports how far a background task has processed the ledger, or returns {@link #BLOCKED}. Writers call it, so it
     * must not wait for a step.
     */
    @FunctionalInterface
    public interface Position {
        long get() throws IOException;
    }

    private record Arrival(double time, long end) {}

    /**
     * Creates the lag estimator for a background task.
     *
     * @param head supplies the end of the ledger, in the same unit as {@code position}
     * @param duty the task, which is woken before it slows any writer, and counts as blocked after a failed step
     */
    public Lag(LongSupplier head, Position position, Duty duty) {
        this(head, position, () -> 0, duty);
    }

    /**
     * Creates the lag estimator for a background task that has additional work.
     *
     * @param extraSeconds supplies the duration of pending work that {@code position} does not reflect. It is added
     *     only while the backlog is short
     */
    public Lag(LongSupplier head, Position position, DoubleSupplier extraSeconds, Duty duty) {
        this(head, () -> duty.isBlocked() ? BLOCKED : position.get(), extraSeconds, duty::wake, Duty.MACHINE);
    }

    Lag(LongSupplier head, Position position, DoubleSupplier extraSeconds, Runnable wake, Environment.Clock clock) {
        this.head = head;
        this.position = position;
        this.extraSeconds = extraSeconds;
        this.wake = wake;
        this.clock = clock;
    }

    /**
     * Converts a lag in seconds to a {@link WriteThrottle} pressure. That allows writers 40 MB a second at a lag of two
     * seconds, 5 MB at three, and 1.5 MB at four.
     */
    public static double pressure(double seconds) {
        double odds = Math.pow(Math.max(0, Math.min(seconds, SECONDS_MAX) - UNTHROTTLED_SECONDS), 3);
        return odds / (1 + odds);
    }

    /** Returns the lag that writers have caused, in seconds. */
    public synchronized double seconds() {
        if (now() - sampledAt >= SAMPLE_SECONDS) {
            sample();
        }
        return seconds;
    }

    /**
     * Takes a sample, and returns whether the task will clear its whole backlog within a few seconds, so that a request
     * can wait for it.
     */
    public synchronized boolean measureWhetherShort() {
        sample();
        return wasShortAtLastSample();
    }

    private boolean wasShortAtLastSample() {
        return progresses && backlog <= speed() * SECONDS_MAX;
    }

    private double now() {
        return clock.nanos() / 1e9;
    }

    private double speed() {
        return recentSeconds > 0 ? recentWork / recentSeconds : 0;
    }

    private void sample() {
        double now = now();
        long end = head.getAsLong();
        long reached = Math.min(end, currentPosition());
        // Active writers trigger samples continuously. After a long gap between samples, the new entries are therefore
        // few, or were copied from another member, and do not count as lag.
        boolean sampledRecently = now - sampledAt < HANGING_SECONDS;
        excused += Math.max(0, done - reached);
        // Without a backlog the task was idle, and idle time says nothing about its speed.
        long progress = backlog == 0 || done == BLOCKED || !sampledRecently ? 0 : Math.max(0, reached - done);
        if (progress > 0) {
            double decay = Math.exp((progressAt - now) / AVERAGED_SECONDS);
            recentWork = recentWork * decay + progress;
            recentSeconds = recentSeconds * decay + now - progressAt;
        }
        if (reached != done || backlog == 0 || !sampledRecently) {
            progressAt = now;
        }
        sampledAt = now;
        done = reached;
        backlog = end - reached;
        progresses = reached != BLOCKED && now - progressAt < HANGING_SECONDS;
        excused = progresses && sampledRecently
                ? Math.min(backlog, Math.max(0, excused - progress / REPAYMENT_DIVISOR))
                : backlog;

        // Under a light load the measured speed is too low, so the estimated lag is capped at twice the actual age of
        // the backlog.
        seconds = backlog == excused ? 0 : (backlog - excused) / speed();
        seconds = Math.min(seconds, 2 * age(now, end));
        if (progress > 0 && seconds > SECONDS_MAX) {
            excused = backlog - (long) (speed() * SECONDS_MAX);
        }
        seconds += wasShortAtLastSample() ? extraSeconds.getAsDouble() : 0;
        if (seconds > UNTHROTTLED_SECONDS || (excused > 0 && reached != BLOCKED)) {
            wake.run();
        }
    }

    private long currentPosition() {
        try {
            return position.get();
        } catch (IOException e) {
            return BLOCKED; // The task will hit the same failure, and report it.
        }
    }

    /** Records the ledger's current end, and returns how many seconds the oldest unexcused work has been waiting. */
    private double age(double now, long end) {
        if (arrivals.isEmpty() || arrivals.getLast().end < end) {
            arrivals.addLast(new Arrival(now, end));
        }
        while (!arrivals.isEmpty() && arrivals.getFirst().end <= done + excused) {
            arrivals.removeFirst();
        }
        return arrivals.isEmpty() ? 0 : now - arrivals.getFirst().time;
    }
}
