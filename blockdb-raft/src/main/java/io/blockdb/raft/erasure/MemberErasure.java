package io.blockdb.raft.erasure;

/**
 * How far a member has carried out an erasure.
 *
 * @param nodeId its name
 * @param reachable whether it answers; if not, the rest is false, because nothing is known
 * @param overwritten whether its ledger no longer holds the value
 * @param purged whether its Raft log no longer holds the value
 */
public record MemberErasure(String nodeId, boolean reachable, boolean overwritten, boolean purged) {
    /** Whether the value is gone there. */
    public boolean done() {
        return overwritten && purged;
    }
}
