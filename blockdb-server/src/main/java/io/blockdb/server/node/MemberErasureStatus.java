package io.blockdb.server.node;

/**
 * How far a member of the cluster has carried out an erasure.
 *
 * @param id its id
 * @param reachable whether it answers; if not, the rest is false, because nothing is known
 * @param overwritten whether its ledger no longer holds the value
 * @param logPurged whether its Raft log no longer holds the value
 */
public record MemberErasureStatus(String id, boolean reachable, boolean overwritten, boolean logPurged) {}
