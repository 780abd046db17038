package io.blockdb.raft.clock;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Chooses the clock that a member follows. docs/internals/decisions/cluster.md has the rules.
 *
 * @param readings the clocks of the members that have answered, that of this member first
 * @param members the number of all members
 * @param skew how much two clocks may differ and still agree, in microseconds
 */
record ClockVote(List<ClockReading> readings, int members, long skew) {
    /** A clock that is off by this much is inexact, and no reason to refuse writes. */
    private static final long INEXACT = TimeUnit.SECONDS.toMicros(10);

    /** A restart may take this long. A clock in the wrong time zone is off by more. */
    private static final long RESTART = TimeUnit.MINUTES.toMicros(30);

    /** A clock that agrees with a majority; if possible, that of this member. */
    Optional<ClockReading> ofMajority() {
        return nearMajority(skew).findFirst();
    }

    /** The clock to follow if no majority agrees. */
    Optional<ClockReading> plausible() {
        long tolerance = Math.max(skew, INEXACT);
        // The monotonic clock of a paused machine falls behind, but none leaps ahead.
        Optional<Long> agreed = readings.stream()
                .map(ClockReading::agreed)
                .filter(Objects::nonNull)
                .max(Comparator.naturalOrder());
        return agreed.flatMap(time -> nearest(time, tolerance))
                .or(() -> nearMajority(tolerance).min(Comparator.comparing(ClockReading::member)))
                .or(() -> agreed.isPresent() ? Optional.empty() : soonAfterNewestBlock());
    }

    private Stream<ClockReading> nearMajority(long tolerance) {
        return readings.stream().filter(clock -> 2 * countNear(clock, tolerance) > members);
    }

    private long countNear(ClockReading clock, long tolerance) {
        return readings.stream()
                .filter(other -> other.distance(clock) <= tolerance)
                .count();
    }

    private Optional<ClockReading> nearest(long time, long tolerance) {
        return readings.stream()
                .filter(clock -> clock.distance(time) <= tolerance)
                .min(Comparator.comparingLong(clock -> clock.distance(time)));
    }

    /** Empty also if two different clocks fit, because either may be the wrong one. */
    private Optional<ClockReading> soonAfterNewestBlock() {
        long block =
                readings.stream().mapToLong(ClockReading::newestBlock).max().orElse(0);
        List<ClockReading> fitting = readings.stream()
                .filter(clock -> block > 0 && clock.latest() >= block - skew && clock.earliest() < block + RESTART)
                .toList();
        return fitting.stream()
                .filter(clock -> fitting.stream().allMatch(other -> other.distance(clock) <= skew))
                .findFirst();
    }
}
