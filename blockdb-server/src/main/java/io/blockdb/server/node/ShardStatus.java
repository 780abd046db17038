package io.blockdb.server.node;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.ShardedMember;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.placement.ClusterTopology;
import io.blockdb.raft.placement.RebalanceMove;
import io.blockdb.raft.placement.ReplicaStatus;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The status of one shard, as the reachable servers report it. Collecting it needs no quorum.
 *
 * @param shard the shard's number
 * @param ledgerId its ledger's ID in hex; empty while this server does not have the shard layout
 * @param leader the node ID of its leader; empty if it has none
 * @param height the height of the newest block in its longest replica
 * @param openParts how many prepared cross-shard transactions hold locks in that replica
 * @param moves how many rebalancing moves remain for the shard
 * @param replicas its replicas, ordered by node ID; empty if none responds
 */
public record ShardStatus(
        int shard,
        String ledgerId,
        String leader,
        long height,
        int openParts,
        @JsonIgnore long moves,
        List<Replica> replicas) {
    /**
     * The status of one replica of a shard.
     *
     * @param id the node ID of the member that holds the replica
     * @param state {@code Leader}, {@code Follower}, {@code Candidate}, {@code Unavailable} or {@code Unreachable}
     * @param votes whether the replica belongs to the shard's Raft group
     * @param height the height of its newest block; 0 if that is unknown
     * @param headHash the hash of that block in hex; empty if it is unknown
     * @param problem why it accepts no requests; empty if it does
     */
    public record Replica(String id, String state, boolean votes, long height, String headHash, String problem) {}

    /**
     * Queries all servers for up to a second, and returns the status of every shard. The list is empty while this
     * server starts or stops.
     */
    public static List<ShardStatus> ask(NodeShards shards) {
        return all(shards, ShardedMember::topology);
    }

    /** Returns the status of every shard from the last poll, which is about a second old, without blocking. */
    public static List<ShardStatus> recent(NodeShards shards) {
        return all(shards, ShardedMember::lastTopology);
    }

    private static List<ShardStatus> all(NodeShards shards, Function<ShardedMember, ClusterTopology> source) {
        ShardedMember replicas = shards.running();
        if (replicas == null) {
            return List.of();
        }
        ClusterTopology topology = source.apply(replicas);
        ShardLayout layout = layout(replicas);
        List<RebalanceMove> plan = layout == null ? List.of() : topology.plan(layout);
        return IntStream.range(0, shards.count())
                .mapToObj(shard ->
                        of(shard, layout == null ? "" : layout.ledger(shard).toString(), topology, plan))
                .toList();
    }

    private static @Nullable ShardLayout layout(ShardedMember replicas) {
        try {
            return replicas.layout();
        } catch (IOException | IllegalStateException e) {
            return null; // This server is still creating or copying shard 0.
        }
    }

    static ShardStatus of(int shard, String ledgerId, ClusterTopology topology, List<RebalanceMove> plan) {
        ReplicaStatus leader = topology.leader(shard);
        List<String> voters = topology.voters(shard).stream().map(Voter::nodeId).toList();
        Map<String, Replica> replicas = new TreeMap<>();
        voters.forEach(id -> replicas.put(id, new Replica(id, "Unreachable", true, 0, "", "it does not answer")));
        for (ReplicaStatus each : topology.of(shard)) {
            String id = each.nodeId();
            replicas.put(
                    id,
                    new Replica(
                            id,
                            state(each, leader),
                            voters.contains(id),
                            height(each),
                            each.headHash(),
                            each.problem()));
        }
        Optional<ReplicaStatus> longest = topology.of(shard).stream()
                .max(Comparator.comparingLong(ReplicaStatus::blocks).thenComparing(ReplicaStatus::serves));
        return new ShardStatus(
                shard,
                ledgerId,
                leader == null ? "" : leader.nodeId(),
                longest.map(ShardStatus::height).orElse(0L),
                longest.map(ReplicaStatus::openParts).orElse(0),
                plan.stream().filter(move -> move.shard() == shard).count(),
                List.copyOf(replicas.values()));
    }

    private static long height(ReplicaStatus replica) {
        return Math.max(0, replica.blocks() - 1);
    }

    private static String state(ReplicaStatus replica, @Nullable ReplicaStatus leader) {
        if (!replica.serves()) {
            return "Unavailable";
        }
        if (leader == null) {
            return "Candidate";
        }
        return replica.equals(leader) ? "Leader" : "Follower";
    }
}
