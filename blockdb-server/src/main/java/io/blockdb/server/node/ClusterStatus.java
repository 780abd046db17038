package io.blockdb.server.node;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * A cluster as one of its nodes knows it.
 *
 * @param clusterId the name that the ledger got when it was created
 * @param nodeId this node
 * @param state its role: {@code Leader}, {@code Follower} or {@code Candidate}
 * @param phase where it is in its life as a member, such as {@code joining} or {@code serving}
 * @param term Raft's term; 0 without a cluster
 * @param leader id of the leader; empty if none is known
 * @param members all members, this one included
 * @param height height of the newest block that this node has applied
 * @param headHash hash of that block in hex; empty if there is none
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
    /** Copies the list. */
    public ClusterStatus {
        members = List.copyOf(members);
    }

    /**
     * One member.
     *
     * @param id its id
     * @param address host and port of its HTTP interface
     * @param state its role in the cluster
     * @param lastHeartbeat when it last answered, in microseconds since the Unix epoch
     * @param matchHeight height of the newest block that it is known to have; 0 if that is not known
     * @param headHash hash of that block in hex; empty if it is not known
     * @param lagBlocks how many blocks it lacks of the longest ledger that is known
     * @param lagMillis age of the oldest block that it lacks, or an upper bound if this node lacks it too; 0 without
     *     lag
     * @param clockOffset how many milliseconds its clock is ahead of this node's; negative if it is behind
     * @param holdsErased whether its disk may still hold a value that was erased
     * @param problem what it waits for, or why it is not up to date; empty if it is well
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
