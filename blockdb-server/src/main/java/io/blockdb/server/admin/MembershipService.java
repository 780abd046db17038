package io.blockdb.server.admin;

import io.blockdb.db.BlockDb;
import io.blockdb.raft.LeadershipTransfer;
import io.blockdb.raft.placement.RebalanceMove;
import io.blockdb.server.node.ClusterHealth;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.node.ShardStatus;
import io.blockdb.server.security.AccessGuard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Reports the cluster's health and shard placement, and adds and removes members.
 *
 * <p>Threading: thread-safe.
 */
public final class MembershipService {
    private final Node node;

    /**
     * One planned step of shard rebalancing.
     *
     * @param action the kind of step, in lower case
     * @param shard the affected shard
     * @param member the affected member
     * @param reason why the step is needed
     * @param waitsFor what must happen first; empty if nothing
     */
    public record Step(String action, int shard, String member, String reason, String waitsFor) {}

    /**
     * The health of the cluster, as this member sees it.
     *
     * @param success whether this member is ready and the cluster is available
     * @param status {@code healthy}, {@code degraded} or {@code unhealthy}
     * @param members the number of members
     * @param leader the leader's node id; empty if there is none
     * @param cause a description of all problems
     * @param lossesSurvived how many more members can fail without any shard losing its quorum
     * @param problems the individual problems
     */
    public record Health(
            boolean success,
            String status,
            int members,
            String leader,
            String cause,
            int lossesSurvived,
            List<ClusterHealth.Problem> problems) {}

    /** The node IDs of a shard's leader before and after a request to transfer leadership. */
    public record Leader(int shard, String formerLeader, String leader) {}

    MembershipService(Node node) {
        this.node = node;
    }

    /** Returns the status and replica placement of each shard; empty without shards. */
    public List<ShardStatus> shards() {
        NodeShards shards = node.shards();
        return shards == null ? List.of() : ShardStatus.ask(shards);
    }

    /** Returns the rebalancing steps that remain until the shards are spread evenly over the members. */
    public List<Step> plan() throws IOException {
        BlockDb unused = node.database(); // Throws before the server is ready, when an empty plan would be misleading.
        NodeShards shards = node.shards();
        List<RebalanceMove> moves = shards == null
                ? List.of()
                : shards.all().replicas().topology().plan(shards.all().layout());
        return moves.stream()
                .map(move -> new Step(
                        move.kind().name().toLowerCase(Locale.ROOT),
                        move.shard(),
                        move.member().nodeId(),
                        move.reason(),
                        move.waitsFor()))
                .toList();
    }

    /** Queries the other members, and returns the cluster's health. */
    public Health health() {
        ClusterStatus cluster = node.cluster();
        // Without shards, node.cluster() has just queried the members, so they need not be queried again.
        ClusterHealth health = node.clusterHealth(node.shards() != null);
        NodeStatus own = node.status();
        if (!own.ready() && cluster.members().size() > 1) {
            health = health.withUnready(node.nodeId(), own.cause());
        }
        boolean serves = own.ready() && health.available();
        String problems = health.text(node.shards() != null);
        String cause = own.ready() || problems.contains(own.cause())
                ? problems
                : own.cause() + (problems.isEmpty() ? "" : "; " + problems);
        return new Health(
                serves,
                !serves ? "unhealthy" : cause.isEmpty() ? "healthy" : "degraded",
                cluster.members().size(),
                cluster.leader(),
                cause,
                health.lossesSurvived(),
                health.problems());
    }

    /**
     * Confirms that the caller is an admin, and adds a running server to the cluster. Returns once the change is
     * committed.
     */
    public void add(AccessGuard guard, String nodeId, String raftAddress) throws IOException {
        String unused = guard.confirmAdmin();
        node.addMember(nodeId, raftAddress);
    }

    /**
     * Confirms that the caller is an admin, and removes a member from the cluster. Returns once the change is
     * committed.
     */
    public void remove(AccessGuard guard, String nodeId) throws IOException {
        String unused = guard.confirmAdmin();
        node.removeMember(nodeId);
    }

    /**
     * Transfers leadership ({@link Node#transferLeadership}), and records each transfer in the security log. Returns
     * the results in the order of the shards.
     */
    public List<Leader> transferLeadership(
            AccessGuard guard, @Nullable String from, @Nullable String to, @Nullable Long shard) throws IOException {
        String unused = guard.confirmAdmin();
        List<Leader> results = new ArrayList<>();
        node.transferLeadership(new LeadershipTransfer.Request(from, to, shard), result -> {
            results.add(new Leader(result.shard(), result.formerLeader(), result.leader()));
            if (!result.leader().equals(result.formerLeader())) {
                guard.done("transferred the leadership" + (node.shards() == null ? "" : " of shard " + result.shard())
                        + " from " + result.formerLeader() + " to " + result.leader());
            }
        });
        results.sort(Comparator.comparingInt(Leader::shard));
        return results;
    }
}
