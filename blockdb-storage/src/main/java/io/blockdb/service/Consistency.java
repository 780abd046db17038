package io.blockdb.service;

import java.util.Locale;

/** The consistency level of a read on a cluster member, which determines how stale its result may be. */
public enum Consistency {
    /** The read sees every write that any member acknowledged before the read began. */
    LINEARIZABLE,
    /** The read sees what the Raft leader has applied. On the leader itself, that can be stale around an election. */
    LEADER,
    /**
     * Bounded staleness: the read sees every write that was acknowledged more than {@link ReadPoint#maxLagMillis} ago.
     */
    BOUNDED,
    /** The read sees what this member has applied, and needs no quorum. */
    EVENTUAL;

    /** Returns the name in lower case, as used in requests. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
