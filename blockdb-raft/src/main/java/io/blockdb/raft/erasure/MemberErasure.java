package io.blockdb.raft.erasure;

/**
 * The progress of an erasure on one member.
 *
 * @param nodeId the member's name
 * @param reachable whether the member responded. If not, the other flags are false because its state is unknown
 * @param overwritten whether its ledger no longer contains the value
 * @param purged whether its Raft log no longer contains the value
 */
public record MemberErasure(String nodeId, boolean reachable, boolean overwritten, boolean purged) {
    /** Returns whether the value is gone from both the member's ledger and its Raft log. */
    public boolean done() {
        return overwritten && purged;
    }
}
