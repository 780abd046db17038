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
 * A clock that shows the time on which the cluster's members agree. All replicas of a server use it for block
 * timestamps and expiry.
 *
 * <p>It follows the server's own clock if the last {@link ClockVote} confirmed that clock. Otherwise, or if that clock
 * has jumped since, it extrapolates the voted time with the monotonic clock.
 *
 * <p>Threading: thread-safe.
 */
public final class AgreedClock implements Environment.Clock {
    private static final String ADVICE = ". Set the wrong clock, and restart its server";

    private final Environment.Clock own;

    /** The result of the last successful vote, or null if there has been none. */
    private volatile @Nullable VotedTime voted;

    private volatile String refusal = "waiting until a majority of the members has compared their clocks";
    private volatile @Nullable String doubt;
    private volatile String deviation = "";

    /**
     * The agreed time at one instant of the monotonic clock.
     *
     * @param tolerance how far, in microseconds, the server's own clock may deviate from the agreed time and still be
     *     used; negative if that clock was outvoted
     */
    private record VotedTime(long micros, long nanos, long tolerance) {
        long at(long laterNanos) {
            return micros + TimeUnit.NANOSECONDS.toMicros(laterNanos - nanos);
        }
    }

    AgreedClock(Environment.Clock own) {
        this.own = own;
    }

    /** Returns the options with their clock wrapped in an {@code AgreedClock}, unless it already is one. */
    public static Options install(Options options) {
        Environment given = options.environment();
        return given.clock() instanceof AgreedClock
                ? options
                : options.withEnvironment(
                        new Environment(given.fileSystem(), new AgreedClock(given.clock()), given.randomness()));
    }

    /** Returns the server's own clock, with which it votes. */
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

    /** Returns whether the agreed time currently comes from the server's own clock. */
    public boolean isOwn() {
        VotedTime last = voted;
        return last == null || Math.abs(own.micros() - last.at(System.nanoTime())) <= last.tolerance();
    }

    /** Returns whether a vote has succeeded since startup. Until then, the time is unchecked. */
    public boolean isSet() {
        return voted != null;
    }

    /** Returns why this clock must not be used to timestamp blocks, or an empty string if it may be. */
    public String refusal() {
        return refusal;
    }

    /**
     * Describes, with advice, how far the server's own clock is from the agreed time. Returns an empty string if the
     * vote has confirmed the server's own clock.
     */
    public String deviation() {
        return deviation;
    }

    /**
     * Describes a jump or deviation of the server's own clock, with advice. Returns an empty string if there is
     * neither.
     */
    public String warning() {
        long jump = own.jumpMicros();
        return jump == 0
                ? deviation
                : "its clock has jumped " + (jump > 0 ? "ahead" : "back") + " by " + MessageTimeFormat.length(jump)
                        + ", and no steady clock has the new time. Set the clock. If it is right, restart the server, or"
                        + " wait 10 minutes";
    }

    /**
     * Accepts a jump of the server's own clock if another member's clock is within {@code skew} microseconds of the new
     * time. Otherwise a machine that was suspended would keep voting for the time at which it stopped.
     */
    public void confirmJump(List<ClockReading> others, long skew) {
        long jump = own.jumpMicros();
        long machine = own.micros() + jump;
        if (jump != 0 && others.stream().anyMatch(other -> other.distance(machine) <= skew)) {
            own.acceptJump();
        }
    }

    /**
     * Updates the agreed time from the members' clock readings. Does nothing unless they come from a majority.
     *
     * @param readings the readings, this server's first
     * @param nanos the {@link System#nanoTime} to which the readings refer
     * @param members the total number of members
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
        // Choose the time in the reading's interval that is closest to the previous agreed time, so that the wide
        // interval of a slow response does not move the agreed time.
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
