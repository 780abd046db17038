package io.blockdb.raft.clock;

import io.blockdb.db.Options;
import io.blockdb.io.Environment;
import io.blockdb.io.MessageTimeFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The time that the members agree on. All replicas of a server use it, for the times of blocks and for expiry.
 *
 * <p>It is the server's own clock if the last {@link ClockVote} has confirmed that. Otherwise, and if that clock has
 * jumped since, the monotonic clock continues the time of the vote.
 *
 * <p>Threading: any thread.
 */
public final class AgreedClock implements Environment.Clock {
    private static final String ADVICE = ". Set the wrong clock, and restart its server";

    private final Environment.Clock own;

    /** Null until a vote has had a result. */
    private volatile @Nullable VotedTime voted;

    private volatile String refusal = "waiting until a majority of the members has compared their clocks";
    private volatile @Nullable String doubt;
    private volatile String deviation = "";

    /** @param tolerance how far the own clock may be from this time and still be used; negative if it is outvoted */
    private record VotedTime(long micros, long nanos, long tolerance) {
        long at(long laterNanos) {
            return micros + TimeUnit.NANOSECONDS.toMicros(laterNanos - nanos);
        }
    }

    AgreedClock(Environment.Clock own) {
        this.own = own;
    }

    /** Returns options whose clock is an agreed one. Options that have one keep it. */
    public static Options install(Options options) {
        Environment given = options.environment();
        return given.clock() instanceof AgreedClock
                ? options
                : options.withEnvironment(
                        new Environment(given.fileSystem(), new AgreedClock(given.clock()), given.randomness()));
    }

    /** The clock with which this server votes. */
    public Environment.Clock own() {
        return own;
    }

    @Override
    public long micros() {
        long time = own.micros();
        VotedTime last = voted;
        if (last == null) {
            return time;
        }
        long continued = last.at(System.nanoTime());
        return Math.abs(time - continued) <= last.tolerance() ? time : continued;
    }

    @Override
    public long jumpMicros() {
        return own.jumpMicros() + (isOwn() ? 0 : own.micros() - micros());
    }

    @Override
    public long nanos() {
        return own.nanos();
    }

    @Override
    public @Nullable String doubt() {
        return doubt;
    }

    /** Whether the time in use is that of this server's clock. */
    public boolean isOwn() {
        VotedTime last = voted;
        return last == null || Math.abs(own.micros() - last.at(System.nanoTime())) <= last.tolerance();
    }

    /** Whether a vote has had a result since the start. Until then, nobody has checked the time. */
    public boolean isSet() {
        return voted != null;
    }

    /** Why no block may get this time; empty if one may. */
    public String refusal() {
        return refusal;
    }

    /** How far this server's clock is from the one that it follows, and what to do; empty if it follows its own. */
    public String deviation() {
        return deviation;
    }

    /** What is wrong with this server's clock, and what to do; empty if nothing is. */
    public String warning() {
        long jump = own.jumpMicros();
        return jump == 0
                ? deviation
                : "its clock has jumped " + (jump > 0 ? "ahead" : "back") + " by " + MessageTimeFormat.length(jump)
                        + ", and no steady clock has the new time. Set the clock. If it is right, restart the server, or"
                        + " wait 10 minutes";
    }

    /**
     * Accepts a jump of this server's clock if another member has the new time. A machine that was paused would
     * otherwise vote for the time at which it stopped.
     */
    public void confirmJump(List<ClockReading> others, long skew) {
        long jump = own.jumpMicros();
        long machine = own.micros() + jump;
        if (jump != 0 && others.stream().anyMatch(other -> other.distance(machine) <= skew)) {
            own.acceptJump();
        }
    }

    /**
     * Takes a vote. Nothing changes unless a majority has answered.
     *
     * @param readings this server's first
     * @param nanos the {@link System#nanoTime} to which the readings refer
     * @param members the number of all members
     * @param skew how much two clocks may differ and still agree, in microseconds
     */
    public synchronized void vote(List<ClockReading> readings, long nanos, int members, long skew) {
        if (2 * readings.size() <= members) {
            return;
        }
        ClockVote vote = new ClockVote(readings, members, skew);
        Optional<ClockReading> ofMajority = vote.ofMajority();
        ClockReading chosen = ofMajority.or(vote::plausible).orElse(null);
        if (chosen == null) {
            refusal = "the time is not known: " + describe(readings)
                    + ", and the last agreed time does not show which is right" + ADVICE;
            doubt = refusal;
            deviation = "";
            return;
        }
        ClockReading mine = readings.get(0);
        boolean confirmed = chosen.distance(mine) <= skew && (chosen.equals(mine) || ofMajority.isEmpty());
        VotedTime last = voted;
        // A slow answer has a wide range, and so does not move the time.
        long time = (confirmed ? mine : chosen).nearestTo(last == null ? mine.earliest() : last.at(nanos));
        voted = new VotedTime(time, nanos, confirmed ? skew : -1);
        doubt = ofMajority.isPresent() ? null : describe(readings) + ADVICE;
        deviation = confirmed
                ? ""
                : "its clock is " + MessageTimeFormat.length(mine.distance(time))
                        + (mine.earliest() > time ? " ahead" : " behind") + ", so it uses the time of "
                        + chosen.member()
                        + ADVICE;
        refusal = "";
    }

    private static String describe(List<ClockReading> readings) {
        return readings.stream()
                .map(clock -> clock.member() + " says " + MessageTimeFormat.instant(clock.earliest()))
                .collect(Collectors.joining(", ", "no majority of the clocks agrees (", ")"));
    }
}
