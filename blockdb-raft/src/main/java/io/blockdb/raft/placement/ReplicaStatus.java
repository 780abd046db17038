package io.blockdb.raft.placement;

import io.blockdb.raft.calls.Voter;
import java.util.List;

/**
 * The status that a server reports for its replica of one shard.
 *
 * @param shard the shard's number
 * @param nodeId the server's name
 * @param raftAddress where other members reach the server
 * @param problem why the replica accepts no requests or is unhealthy; empty if it is healthy
 * @param leads whether the replica is the shard's leader
 * @param canLead whether the balancer may make it the leader: it is fit, and has not just yielded leadership
 * @param canSign whether it has a signing key that verifiers can trace back to an older key
 * @param term its current Raft term
 * @param voters the members in its Raft configuration, including those that are being replaced
 * @param blocks the number of blocks in its ledger
 * @param headHash the hash of the newest block in hex; empty if there is none
 * @param openParts how many prepared cross-shard transactions hold locks in it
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
    /** Returns the status of a replica that is closed and in no Raft group, but still has files. */
    public static ReplicaStatus closed(int shard, String nodeId, String raftAddress, String problem) {
        return new ReplicaStatus(shard, nodeId, raftAddress, problem, false, false, false, 0, List.of(), 0, "", 0);
    }

    /** Returns whether the replica is healthy and accepts requests. */
    public boolean serves() {
        return problem.isEmpty();
    }
}
