package io.blockdb.db.duty;

import io.blockdb.io.Environment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Estimates how many seconds a duty that follows the ledger needs to catch up: its backlog, divided by its recent
 * speed. {@link #pressure} turns that into a source of the {@link WriteThrottle}.
 *
 * <p>Writers are not slowed for a backlog that they have not caused:
 *
 * <ul>
 *   <li>Nothing counts while the duty is {@linkplain #BLOCKED blocked} or hangs.
 *   <li>What has piled up by then is <i>excused</i>. So is the backlog at the open, and what must be done again because
 *       the position falls back. A quarter of the duty's later progress pays that off, so the duty catches up also
 *       under full load.
 * </ul>
 *
 * <p>It measures when it is asked, so it costs nothing while nobody writes.
 *
 * <p>Threading: any thread.
 */
public final class Lag {
    /**
     * In place of a position: the duty has failed, waits for another machine, or builds something for the first time.
     */
    public static final long BLOCKED = -1;

    /** Work that shows no progress for this many seconds slows nobody. */
    public static final double HANGING_SECONDS = 10;

    /** A lag of up to this many seconds slows nobody. */
    private static final double FREE_SECONDS = 1;

    /** A backlog beyond this many seconds is excused. Writers still get 0.3 MB a second here. */
    private static final double SECONDS_MAX = 6;

    /** The speed is an average over about this many seconds of work. */
    private static final double AVERAGED_SECONDS = 4;

    private static final double SAMPLE_SECONDS = 0.02;
    private static final int REPAYING_PART = 4;

    private final LongSupplier head;
    private final Position position;
    private final DoubleSupplier extraSeconds;
    private final Runnable wake;
    private final Environment.Clock clock;

    // All further fields are guarded by this object. Times are in seconds.

    /** When the ledger had which end, for the part that is neither done nor excused. The oldest comes first. */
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

    /** Tells how far a duty is, or returns {@link #BLOCKED}. Writers call it, so it must not wait for a step. */
    @FunctionalInterface
    public interface Position {
        long get() throws IOException;
    }

    private record Arrival(double time, long end) {}

    /**
     * @param head the end of the ledger, in the unit of the position
     * @param duty is woken before it slows anybody, and counts as blocked after a failed step
     */
    public Lag(LongSupplier head, Position position, Duty duty) {
        this(head, position, () -> 0, duty);
    }

    /**
     * @param extraSeconds work that is due and that the position does not show. It counts while the backlog is short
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

    /** The pressure for a lag. It allows 40 MB a second at two seconds, 5 MB at three, and 1.5 MB at four. */
    public static double pressure(double seconds) {
        double odds = Math.pow(Math.max(0, Math.min(seconds, SECONDS_MAX) - FREE_SECONDS), 3);
        return odds / (1 + odds);
    }

    /** The lag that writers have caused. */
    public synchronized double seconds() {
        if (now() - sampledAt >= SAMPLE_SECONDS) {
            sample();
        }
        return seconds;
    }

    /**
     * Takes a sample, and returns whether the whole backlog takes only seconds, so that a request may as well wait for
     * it.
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
        long reached = Math.min(end, reached());
        // Writers ask all the time. What came while nobody asked is little, or was copied from another member.
        boolean watched = now - sampledAt < HANGING_SECONDS;
        excused += Math.max(0, done - reached);
        // Without a backlog the duty was idle, and that time says nothing about its speed.
        long progress = backlog == 0 || done == BLOCKED || !watched ? 0 : Math.max(0, reached - done);
        if (progress > 0) {
            double kept = Math.exp((progressAt - now) / AVERAGED_SECONDS);
            recentWork = recentWork * kept + progress;
            recentSeconds = recentSeconds * kept + now - progressAt;
        }
        if (reached != done || backlog == 0 || !watched) {
            progressAt = now;
        }
        sampledAt = now;
        done = reached;
        backlog = end - reached;
        progresses = reached != BLOCKED && now - progressAt < HANGING_SECONDS;
        excused = progresses && watched ? Math.min(backlog, Math.max(0, excused - progress / REPAYING_PART)) : backlog;

        // A light load makes the duty look slow. So the estimate counts only as far as the backlog is really old.
        seconds = backlog == excused ? 0 : (backlog - excused) / speed();
        seconds = Math.min(seconds, 2 * age(now, end));
        if (progress > 0 && seconds > SECONDS_MAX) {
            excused = backlog - (long) (speed() * SECONDS_MAX);
        }
        seconds += wasShortAtLastSample() ? extraSeconds.getAsDouble() : 0;
        if (seconds > FREE_SECONDS || (excused > 0 && reached != BLOCKED)) {
            wake.run();
        }
    }

    private long reached() {
        try {
            return position.get();
        } catch (IOException e) {
            return BLOCKED; // The duty meets the same failure, and reports it.
        }
    }

    /** For how long the oldest work has waited that is not excused. */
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
