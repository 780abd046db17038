package io.blockdb.raft.placement;

import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.calls.Voter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that the servers of a cluster have reported, from which the shards' leaders and the rebalancing plan are
 * derived.
 *
 * @param members the members of the cluster
 * @param replicas the replicas of the servers that responded. A removed server may still have some
 */
public record ClusterTopology(List<Voter> members, List<ReplicaStatus> replicas) {
    /** Returns the reported replicas of a shard. */
    public List<ReplicaStatus> of(int shard) {
        return replicas.stream().filter(replica -> replica.shard() == shard).toList();
    }

    /** Returns a server's replica of a shard, or null if the server has none or did not respond. */
    public @Nullable ReplicaStatus of(int shard, Voter server) {
        return of(shard).stream()
                .filter(replica -> replica.nodeId().equals(server.nodeId())
                        && replica.raftAddress().equals(server.raftAddress()))
                .findAny()
                .orElse(null);
    }

    /** Returns the server that holds a replica. Its Raft peer ID is empty if no configuration lists the server. */
    Voter serverOf(ReplicaStatus replica) {
        return Stream.concat(members.stream(), replica.voters().stream())
                .filter(voter -> replica.equals(of(replica.shard(), voter)))
                .findFirst()
                .orElse(new Voter(replica.nodeId(), "", replica.raftAddress()));
    }

    /** Returns the target placement of the shards on the current members, of which there must be at least one. */
    public Placement placement(ShardLayout layout) {
        return new Placement(members.stream().map(Voter::nodeId).toList(), layout.count(), layout.replicas());
    }

    /**
     * Returns the leader of a shard, or null if there is none. If several replicas claim leadership, the highest term
     * wins.
     */
    public @Nullable ReplicaStatus leader(int shard) {
        return of(shard).stream()
                .filter(ReplicaStatus::leads)
                .max(Comparator.comparingLong(ReplicaStatus::term))
                .orElse(null);
    }

    /** Returns the members of a shard according to its leader or, if it has none, its replica with the most blocks. */
    public List<Voter> voters(int shard) {
        return Optional.ofNullable(leader(shard))
                .or(() -> of(shard).stream().max(Comparator.comparingLong(ReplicaStatus::blocks)))
                .map(ReplicaStatus::voters)
                .orElse(List.of());
    }

    /**
     * Returns the moves that remain until every shard has its target placement and leader. Shards with the fewest
     * serving replicas come first.
     */
    public List<RebalanceMove> plan(ShardLayout layout) {
        if (members.isEmpty()) {
            return List.of();
        }
        Placement wanted = placement(layout);
        List<RebalanceMove> moves = new ArrayList<>();
        IntStream.range(1, layout.count())
                .boxed()
                .sorted(Comparator.comparingLong(shard -> Math.min(
                        layout.replicas(),
                        of(shard).stream().filter(ReplicaStatus::serves).count())))
                .forEach(shard -> planReplicas(
                        shard, wanted.holders(shard).stream().map(this::member).toList(), moves));
        for (int shard = layout.count() - 1; shard >= 0; shard--) {
            Voter next = member(wanted.leader(shard));
            ReplicaStatus replica = of(shard, next);
            if (replica == null || !replica.equals(leader(shard))) {
                boolean fit = replica != null && replica.serves() && replica.canLead();
                moves.add(move(
                        RebalanceMove.Kind.LEAD,
                        shard,
                        next,
                        "leaders are spread evenly",
                        fit ? "" : next.nodeId() + " cannot lead it now, or has just transferred leadership"));
            }
        }
        return Collections.unmodifiableList(moves);
    }

    private Voter member(String nodeId) {
        return members.stream()
                .filter(member -> member.nodeId().equals(nodeId))
                .findAny()
                .orElseThrow();
    }

    private void planReplicas(int shard, List<Voter> wanted, List<RebalanceMove> moves) {
        List<Voter> voters = voters(shard);
        // An old replica must stay until the new replica can sign, because the old replica vouches for the new signing
        // key.
        boolean anyCanSign = of(shard).stream().anyMatch(ReplicaStatus::canSign);
        String incomplete = "";
        for (Voter member : wanted) {
            ReplicaStatus replica = of(shard, member);
            boolean responds = of(0, member) != null;
            if (!voters.contains(member)) {
                String reason = voters.size() < wanted.size()
                        ? "the shard has " + voters.size() + " of " + wanted.size() + " replicas"
                        : "the shard's place with " + members.size() + " members";
                moves.add(move(
                        RebalanceMove.Kind.ADD,
                        shard,
                        member,
                        reason,
                        responds ? "" : member.nodeId() + " does not answer"));
            } else if (responds && replica == null) {
                moves.add(move(
                        RebalanceMove.Kind.REMOVE, shard, member, "it has lost its replica, and must join again", ""));
            }
            if (!voters.contains(member)
                    || replica == null
                    || !replica.serves()
                    || (anyCanSign && !replica.canSign())) {
                incomplete = "the replica on " + member.nodeId() + " does not serve yet";
            }
        }
        for (Voter voter : voters) {
            if (!names(wanted, voter.nodeId())) {
                String reason = names(members, voter.nodeId())
                        ? "replicas are spread evenly"
                        : "it was removed from the cluster";
                moves.add(move(RebalanceMove.Kind.REMOVE, shard, voter, reason, incomplete));
            }
        }
        for (ReplicaStatus copy : of(shard)) {
            if (!names(voters, copy.nodeId()) && !names(wanted, copy.nodeId())) {
                moves.add(move(
                        RebalanceMove.Kind.DELETE, shard, serverOf(copy), "its copy is not used any more", incomplete));
            }
        }
    }

    /** Returns whether one of the voters has this node ID. */
    public static boolean names(List<Voter> voters, String nodeId) {
        return voters.stream().anyMatch(voter -> voter.nodeId().equals(nodeId));
    }

    private RebalanceMove move(RebalanceMove.Kind kind, int shard, Voter member, String reason, String waitsFor) {
        return new RebalanceMove(
                kind, shard, member, reason, leader(shard) == null ? "the shard has no leader" : waitsFor);
    }
}
