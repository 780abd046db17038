package io.blockdb.raft.group;

import java.time.Duration;

/**
 * How long members wait for one another, and how much their clocks may differ.
 *
 * @param heartbeat time between two signs of life of the leader; at most half of {@code election}
 * @param election how long a member hears nothing from the leader before it stands for election
 * @param maxClockSkew how much the clocks of two members may differ before that is reported
 * @param watchdog how long a member may make no progress before it repairs itself; zero: it never does
 */
public record MemberTimeouts(Duration heartbeat, Duration election, Duration maxClockSkew, Duration watchdog) {
    /** Checks the heartbeat. */
    public MemberTimeouts {
        if (heartbeat.multipliedBy(2).compareTo(election) > 0) {
            throw new IllegalArgumentException("the heartbeat must be at most half of the election timeout");
        }
    }
}
