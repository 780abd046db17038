package io.blockdb.raft.placement;

import io.blockdb.raft.calls.Voter;

/**
 * One step towards the target placement of the shards.
 *
 * @param kind the operation
 * @param shard the shard that it affects
 * @param member the member that it affects
 * @param reason why the move is needed
 * @param waitsFor why the move cannot be made now; empty if it can
 */
public record RebalanceMove(Kind kind, int shard, Voter member, String reason, String waitsFor) {
    /** The operation that a move performs. */
    public enum Kind {
        /** The member copies the shard, and joins its Raft group. */
        ADD,
        /** The member is removed from the shard's Raft group. */
        REMOVE,
        /** The member deletes a leftover replica that is no longer in the shard's Raft group. */
        DELETE,
        /** The member becomes the shard's leader. */
        LEAD
    }
}
