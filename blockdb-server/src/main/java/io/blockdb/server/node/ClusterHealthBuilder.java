package io.blockdb.server.node;

import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberCondition;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.raft.placement.ClusterTopology;
import io.blockdb.raft.placement.ReplicaStatus;
import io.blockdb.server.node.ClusterHealth.Problem;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Derives the {@link ClusterHealth} from the status that the members have reported. */
final class ClusterHealthBuilder {
    private static final String NO_LEADER = "it has no leader. Start the members that are missing, or see"
            + " 'blockdb-cli cluster recover --help' if they are lost";
    private static final String NOT_REACHED =
            "it does not hear from the leader. If that lasts, check the network between them";
    private static final String ELECTING =
            "it runs, and is waiting for the election of a leader. If that lasts, check its"
                    + " load and its network, or raise cluster.election_timeout";

    private final List<Problem> problems = new ArrayList<>();
    private final Map<String, MemberStatus> servers = new HashMap<>();
    private final AccessPolicy policy;
    private boolean available = true;
    private int lossesSurvived = Integer.MAX_VALUE;

    private ClusterHealthBuilder(List<MemberStatus> members) {
        members.forEach(member -> servers.put(member.nodeId(), member));
        policy = Objects.requireNonNullElse(AccessPolicy.ofMajority(members), AccessPolicy.NONE);
    }

    /** Returns the health of an unsharded cluster. */
    static ClusterHealth of(List<MemberStatus> members) {
        ClusterHealthBuilder builder = new ClusterHealthBuilder(members);
        Map<String, String> voters = new TreeMap<>();
        boolean hasLeader = members.stream().anyMatch(member -> member.role().equals("LEADER"));
        for (MemberStatus member : members) {
            boolean unled =
                    hasLeader && member.problem().isEmpty() && member.leaderId().isEmpty();
            voters.put(member.nodeId(), unled ? NOT_REACHED : member.problem());
        }
        builder.add(0, hasLeader, voters);
        return builder.result();
    }

    /** Returns the health of a sharded cluster. */
    static ClusterHealth of(List<MemberStatus> members, ClusterTopology topology, int shards, int replicationFactor) {
        ClusterHealthBuilder builder = new ClusterHealthBuilder(members);
        int wanted = Math.min(replicationFactor, topology.members().size());
        for (int shard = 0; shard < shards; shard++) {
            Map<String, String> voters = new TreeMap<>();
            for (Voter voter : topology.voters(shard)) {
                voters.put(voter.nodeId(), builder.problem(topology, shard, voter));
            }
            builder.add(shard, topology.leader(shard) != null, voters);
            if (!voters.isEmpty() && voters.size() < wanted) {
                builder.problems.add(new Problem(
                        shard,
                        "",
                        "it has " + voters.size() + " of " + wanted + " replicas: see 'cluster balance --plan'"));
            }
        }
        return builder.result();
    }

    private String problem(ClusterTopology topology, int shard, Voter voter) {
        ReplicaStatus replica = topology.of(shard, voter);
        if (replica != null) {
            return replica.problem();
        }
        if (topology.of(0, voter) != null) {
            return "it has lost its replica, and must copy it again";
        }
        MemberStatus server = servers.get(voter.nodeId());
        return server == null || server.reachable() ? MemberStatus.SILENT : server.problem();
    }

    /**
     * Adds the problems of one shard, and updates the cluster's availability and failure tolerance.
     *
     * @param voters each voter's problem, keyed by node ID; an empty string for a healthy voter
     */
    private void add(int shard, boolean hasLeader, Map<String, String> voters) {
        int first = problems.size();
        List<String> working = new ArrayList<>();
        for (Map.Entry<String, String> voter : voters.entrySet()) {
            MemberStatus server = servers.get(voter.getKey());
            MemberCondition condition = server == null ? MemberCondition.NONE : server.condition();
            String fault = voter.getValue().isEmpty() ? condition.fault() : voter.getValue();
            if (fault.isEmpty()) {
                working.add(voter.getKey());
            } else {
                problems.add(new Problem(shard, voter.getKey(), fault));
            }
            String weakness = server == null || server.policy().isEmpty()
                    ? ""
                    : AccessPolicy.parse(server.policy()).weakness(policy);
            Stream.of(condition.warning(), weakness)
                    .filter(warning -> !warning.isEmpty())
                    .forEach(warning -> problems.add(new Problem(shard, voter.getKey(), warning)));
        }
        int majority = voters.size() / 2 + 1;
        available &= hasLeader;
        if (!hasLeader && working.size() < majority) {
            problems.add(first, new Problem(shard, "", NO_LEADER));
        } else if (!hasLeader) { // A quorum is running, so do not suggest a recovery.
            problems.add(first, new Problem(shard, "", "it has no leader"));
            working.forEach(member -> problems.add(new Problem(shard, member, ELECTING)));
        }
        lossesSurvived = Math.min(lossesSurvived, hasLeader ? Math.max(0, working.size() - majority) : 0);
    }

    private ClusterHealth result() {
        return new ClusterHealth(problems, available, lossesSurvived);
    }
}
