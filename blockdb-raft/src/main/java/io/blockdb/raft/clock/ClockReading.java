package io.blockdb.raft.clock;

import org.jspecify.annotations.Nullable;

/**
 * What a member's clock says at the moment of a vote. It is a range, because the answer took time. All times are in
 * microseconds since the Unix epoch.
 *
 * @param member its name
 * @param earliest its clock says at least this
 * @param latest its clock says at most this
 * @param agreed the last agreed time, continued by its monotonic clock; null if it has had none since its start
 * @param newestBlock the time of its newest block; 0 if that is not known
 */
public record ClockReading(
        String member, long earliest, long latest, @Nullable Long agreed, long newestBlock) {
    /** The time in this range that is nearest to another one. */
    long nearestTo(long time) {
        return Math.max(earliest, Math.min(latest, time));
    }

    /** How far this clock is from a time, at least. */
    long distance(long time) {
        return Math.abs(nearestTo(time) - time);
    }

    /** How far this clock is from another one, at least. */
    long distance(ClockReading other) {
        return distance(other.nearestTo(earliest));
    }
}
