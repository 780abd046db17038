package io.blockdb.raft.placement;

import io.blockdb.raft.calls.Voter;

/**
 * A step that brings the shards nearer to their places.
 *
 * @param kind what happens
 * @param shard to which shard
 * @param member on which member
 * @param reason why it is needed
 * @param waitsFor why it cannot be made now; empty if it can
 */
public record RebalanceMove(Kind kind, int shard, Voter member, String reason, String waitsFor) {
    /** What a step does. */
    public enum Kind {
        /** The member copies the shard and joins its group. */
        ADD,
        /** The member leaves the group of the shard. */
        REMOVE,
        /** The member deletes a copy that belongs to no group. */
        DELETE,
        /** The member takes the lead of the shard. */
        LEAD
    }
}
