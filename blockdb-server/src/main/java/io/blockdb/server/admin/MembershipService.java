package io.blockdb.server.admin;

import io.blockdb.db.BlockDb;
import io.blockdb.raft.placement.RebalanceMove;
import io.blockdb.server.node.ClusterHealth;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.node.ShardStatus;
import io.blockdb.server.security.AccessGuard;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * Reports on the members of the cluster, and changes them.
 *
 * <p>Threading: any thread.
 */
public final class MembershipService {
    private final Node node;

    /**
     * A step that the balancer will take.
     *
     * @param action what it does, in lower case
     * @param shard to which shard
     * @param member on which member
     * @param reason why
     * @param waitsFor what must happen first, or an empty string
     */
    public record Step(String action, int shard, String member, String reason, String waitsFor) {}

    /**
     * The health of the cluster as this member sees it.
     *
     * @param success whether it serves
     * @param status {@code healthy}, {@code degraded} or {@code unhealthy}
     * @param members the number of members
     * @param leader the name of the leader, or an empty string
     * @param cause all problems in words
     * @param lossesSurvived how many more members may be lost
     * @param problems each problem by itself
     */
    public record Health(
            boolean success,
            String status,
            int members,
            String leader,
            String cause,
            int lossesSurvived,
            List<ClusterHealth.Problem> problems) {}

    MembershipService(Node node) {
        this.node = node;
    }

    /** Where each shard is; empty with one ledger. */
    public List<ShardStatus> shards() {
        NodeShards shards = node.shards();
        return shards == null ? List.of() : ShardStatus.ask(shards);
    }

    /** What is left to do until the shards are spread evenly. */
    public List<Step> plan() throws IOException {
        BlockDb unused = node.database(); // A server that does not serve yet must not say that nothing is left.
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

    /** Asks the members how they are. */
    public Health health() {
        ClusterStatus cluster = node.cluster();
        // With one ledger, the members have just been asked.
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

    /** As {@link Node#addMember}. */
    public void add(AccessGuard guard, String nodeId, String raftAddress) throws IOException {
        String unused = guard.confirmAdmin();
        node.addMember(nodeId, raftAddress);
    }

    /** As {@link Node#removeMember}. */
    public void remove(AccessGuard guard, String nodeId) throws IOException {
        String unused = guard.confirmAdmin();
        node.removeMember(nodeId);
    }
}
