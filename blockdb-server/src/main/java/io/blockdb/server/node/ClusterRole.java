package io.blockdb.server.node;

/**
 * What a member knows of its place in the cluster without asking the others.
 *
 * @param leads whether it is the leader
 * @param hasLeader whether it knows a leader
 * @param lagMillis how long ago it had applied everything that was committed; {@link Long#MAX_VALUE} if it never had
 * @param reconnects how often its watchdog has opened new connections
 * @param restarts how often its watchdog has restarted Raft
 */
public record ClusterRole(boolean leads, boolean hasLeader, long lagMillis, long reconnects, long restarts) {}
