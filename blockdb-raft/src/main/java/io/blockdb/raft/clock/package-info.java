/**
 * Lets the members of a cluster agree on the time, so that one wrong clock cannot distort block timestamps, expiry or
 * erasure by age.
 *
 * <p>A member collects a {@code ClockReading} from each reachable member. {@code ClockVote} selects a clock that agrees
 * with a majority, or failing that a plausible one. {@code AgreedClock} follows the result, extrapolates it between
 * votes, and stops writes if no clock qualifies. The rules are in docs/internals/decisions/cluster.md.
 */
@NullMarked
package io.blockdb.raft.clock;

import org.jspecify.annotations.NullMarked;
