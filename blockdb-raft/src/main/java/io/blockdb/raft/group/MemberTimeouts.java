package io.blockdb.raft.group;

import java.time.Duration;

/**
 * The Raft timeouts of a member, and its limit on clock skew.
 *
 * @param heartbeat the interval between the leader's heartbeats; at most half of {@code election}
 * @param election the election timeout, before randomisation
 * @param maxClockSkew how much the clocks of two members may differ before that is reported
 * @param watchdog how long a member may make no progress before it reconnects or restarts Raft; zero disables that
 */
public record MemberTimeouts(Duration heartbeat, Duration election, Duration maxClockSkew, Duration watchdog) {
    /** Checks that the heartbeat interval is at most half of the election timeout. */
    public MemberTimeouts {
        if (heartbeat.multipliedBy(2).compareTo(election) > 0) {
            throw new IllegalArgumentException("the heartbeat must be at most half of the election timeout");
        }
    }
}
