package io.blockdb.server.node;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * The status of a cluster, as one of its nodes sees it.
 *
 * @param clusterId the cluster's configured name, which a new ledger gets as its name
 * @param nodeId this node's ID
 * @param state this node's role: {@code Leader}, {@code Follower} or {@code Candidate}
 * @param phase this node's membership phase, such as {@code joining} or {@code serving}
 * @param term the Raft term; 0 on a standalone server
 * @param leader the leader's node ID; empty if none is known
 * @param members all members, including this node
 * @param height the height of the newest block that this node has applied
 * @param headHash the hash of that block in hex; empty if there is none
 */
public record ClusterStatus(
        String clusterId,
        String nodeId,
        String state,
        String phase,
        long term,
        String leader,
        @JsonProperty("nodes") List<Member> members,
        long height,
        String headHash) {
    /** Makes an immutable copy of the members. */
    public ClusterStatus {
        members = List.copyOf(members);
    }

    /**
     * The status of one cluster member.
     *
     * @param id the member's node ID
     * @param address the host and port of its HTTP interface, or its Raft address if it has never responded
     * @param state its Raft role, or {@code Unreachable}
     * @param lastHeartbeat when it last responded, in microseconds since the Unix epoch; 0 if it never has
     * @param matchHeight the height of the newest block that it is known to have; 0 if that is unknown
     * @param headHash the hash of that block in hex; empty if it is unknown
     * @param lagBlocks how many blocks it is behind the longest known ledger
     * @param lagMillis the age of the oldest block that it lacks, or an upper bound if this node lacks that block too;
     *     0 without lag
     * @param clockOffset how many milliseconds its clock is ahead of this node's; negative if it is behind
     * @param holdsErased whether its disk may still contain an erased value
     * @param problem what it is waiting for, or why it is not up to date; empty if it is healthy
     */
    public record Member(
            String id,
            String address,
            String state,
            long lastHeartbeat,
            long matchHeight,
            @JsonProperty("match_hash") String headHash,
            long lagBlocks,
            @JsonProperty("lag_ms") long lagMillis,
            @JsonProperty("clock_offset_ms") long clockOffset,
            @JsonProperty("holds_erased_values") boolean holdsErased,
            String problem) {}
}
