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
 * A shard, as the servers that answer describe it. This needs no majority.
 *
 * @param shard its number
 * @param ledgerId its ledger in hex; empty while this server does not know it
 * @param leader the member that leads it; empty if none does
 * @param height height of its longest replica
 * @param openParts how many transactions hold locks in that replica
 * @param moves how many steps are left until it is in its place
 * @param replicas its replicas, ordered by member; empty if none answers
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
     * One copy of a shard.
     *
     * @param id the member
     * @param state {@code Leader}, {@code Follower}, {@code Candidate}, {@code Unavailable} or {@code Unreachable}
     * @param votes whether it belongs to the Raft group of the shard
     * @param height height of its newest block; 0 if that is not known
     * @param headHash hash of that block in hex; empty if it is not known
     * @param problem why it takes no requests; empty if it does
     */
    public record Replica(String id, String state, boolean votes, long height, String headHash, String problem) {}

    /** Asks all servers, which takes up to a second. The list is empty while this server starts or stops. */
    public static List<ShardStatus> ask(NodeShards shards) {
        return all(shards, ShardedMember::topology);
    }

    /** As {@link #ask}, at once and about a second old. */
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
            return null; // This server is still founding or copying shard 0.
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
