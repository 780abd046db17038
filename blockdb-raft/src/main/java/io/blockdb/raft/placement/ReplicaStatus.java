package io.blockdb.raft.placement;

import io.blockdb.raft.calls.Voter;
import java.util.List;

/**
 * What a member says of its replica of a shard.
 *
 * @param shard the shard
 * @param nodeId the member
 * @param raftAddress where other members reach it
 * @param problem why the replica takes no requests; empty if it does
 * @param leads whether it leads the shard
 * @param canLead whether it would keep the lead if it got it
 * @param canSign whether it has a key that verifiers can follow
 * @param term its term in Raft
 * @param voters the members of the shard, as this replica knows them, also those that are being replaced
 * @param blocks how many blocks it has
 * @param headHash hash of the newest one in hex; empty if there is none
 * @param openParts how many transactions hold locks in it
 */
public record ReplicaStatus(
        int shard,
        String nodeId,
        String raftAddress,
        String problem,
        boolean leads,
        boolean canLead,
        boolean canSign,
        long term,
        List<Voter> voters,
        long blocks,
        String headHash,
        int openParts) {
    /** Whether the replica takes requests. */
    public boolean serves() {
        return problem.isEmpty();
    }
}
