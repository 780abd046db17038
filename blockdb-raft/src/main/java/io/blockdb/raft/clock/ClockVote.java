package io.blockdb.raft.clock;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Chooses which member's clock this member follows. The rules are in docs/internals/decisions/cluster.md.
 *
 * @param readings the clock readings of the members that responded, this member's first
 * @param members the total number of members
 * @param skew how much two clocks may differ and still agree, in microseconds
 */
record ClockVote(List<ClockReading> readings, int members, long skew) {
    /** The clock error, in microseconds, up to which a clock counts as merely inexact, and writes continue. */
    private static final long INEXACT = TimeUnit.SECONDS.toMicros(10);

    /**
     * The longest downtime, in microseconds, that is assumed for a restart of all members. A clock in the wrong time
     * zone is off by more.
     */
    private static final long RESTART = TimeUnit.MINUTES.toMicros(30);

    /**
     * Returns a clock that agrees with a majority of the members, preferring this member's, or empty if there is none.
     */
    Optional<ClockReading> ofMajority() {
        return nearMajority(skew).findFirst();
    }

    /**
     * Returns the clock to follow if no majority agrees, or empty if none is plausible. The first choice is a clock
     * near the last agreed time. The second is a clock with which a majority roughly agrees. After a restart of all
     * members, the third is a clock that shows a time shortly after the newest block.
     */
    Optional<ClockReading> plausible() {
        long tolerance = Math.max(skew, INEXACT);
        // Take the maximum, because a monotonic clock falls behind while its machine is suspended, but never jumps
        // ahead.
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

    /**
     * Returns a clock that shows a time shortly after the newest block. Returns empty if there is none, or if two such
     * clocks disagree, because either could be wrong.
     */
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
