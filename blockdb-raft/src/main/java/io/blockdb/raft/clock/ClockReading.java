package io.blockdb.raft.clock;

import org.jspecify.annotations.Nullable;

/**
 * A member's clock at the instant of a vote. The reading is an interval, because the response took time. All times are
 * in microseconds since the Unix epoch.
 *
 * @param member the member's name
 * @param earliest the lower bound of the reading
 * @param latest the upper bound of the reading
 * @param agreed the member's last agreed time, extrapolated with its monotonic clock; null if it has had none since
 *     startup
 * @param newestBlock the timestamp of the member's newest block, or 0 if that is unknown
 */
public record ClockReading(
        String member, long earliest, long latest, @Nullable Long agreed, long newestBlock) {
    /** Returns the point of this interval that is nearest to a time. */
    long nearestTo(long time) {
        return Math.max(earliest, Math.min(latest, time));
    }

    /** Returns the distance in microseconds from this interval to a time, or 0 if it contains the time. */
    long distance(long time) {
        return Math.abs(nearestTo(time) - time);
    }

    /** Returns the distance in microseconds between two intervals, or 0 if they overlap. */
    long distance(ClockReading other) {
        return distance(other.nearestTo(earliest));
    }
}
