package io.blockdb.db.copies;

import java.time.Duration;

/**
 * A writer's observation of a backup lease that another process holds. A server stores it, so that the wait for the
 * lease's expiry continues across a restart.
 *
 * @param number the version number of the lease object
 * @param holder the content of that object; empty if the lease was released, or the object is corrupt
 * @param renewals how often this holder has renewed the lease since it was first observed. Counted only if the holder
 *     has the observer's name
 * @param expiry how long the object must stay unchanged before the lease may be taken over
 * @param unchangedFor a lower bound of how long the object has stayed unchanged so far
 */
public record LeaseObservation(long number, String holder, int renewals, Duration expiry, Duration unchangedFor) {
    /** Returns this observation after the lease has stayed unchanged for a further {@code time}. */
    public LeaseObservation after(Duration time) {
        return new LeaseObservation(number, holder, renewals, expiry, unchangedFor.plus(time));
    }
}
