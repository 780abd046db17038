package io.blockdb.server.node;

/**
 * A member's role in its cluster and its replication counters, from local state only.
 *
 * @param leads whether the member is the leader
 * @param hasLeader whether a leader is known to it
 * @param lagMillis the time since it was last known to have applied every committed entry; {@link Long#MAX_VALUE} if it
 *     never was
 * @param reconnects how many times its stall watchdog has reopened the connections
 * @param restarts how many times its stall watchdog has restarted Raft
 */
public record ClusterRole(boolean leads, boolean hasLeader, long lagMillis, long reconnects, long restarts) {}
