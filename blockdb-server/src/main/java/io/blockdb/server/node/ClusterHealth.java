package io.blockdb.server.node;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The problems of a cluster, and how many more member failures it can tolerate.
 *
 * @param problems empty if every shard has a leader and every replica makes progress
 * @param available whether every shard has a leader
 * @param lossesSurvived how many more members may fail, whichever they are, before some shard loses its quorum
 */
public record ClusterHealth(List<Problem> problems, boolean available, int lossesSurvived) {
    /** The health of a standalone server that has no problem. */
    static final ClusterHealth ALONE = new ClusterHealth(List.of(), true, 0);

    /**
     * One problem of a shard or a member.
     *
     * @param shard the shard's number; 0 in an unsharded cluster
     * @param member the member's node ID; empty if the problem concerns the whole shard
     */
    public record Problem(int shard, String member, String reason) {}

    /** Makes an immutable copy of the problems. */
    public ClusterHealth {
        problems = List.copyOf(problems);
    }

    /**
     * Returns this health with a problem added for a member that does not serve, unless an existing problem explains
     * that. The problem must be added separately, because such a member's replicas may look healthy.
     */
    public ClusterHealth withUnready(String member, String reason) {
        // Without a leader no member serves, so a problem of any member is enough explanation.
        if (problems.stream()
                .map(Problem::member)
                .anyMatch(named -> available ? named.equals(member) : !named.isEmpty())) {
            return this;
        }
        List<Problem> all = new ArrayList<>(problems);
        all.add(new Problem(0, member, reason));
        return new ClusterHealth(all, available, Math.max(0, lossesSurvived - 1));
    }

    /** Formats the problems as one line. A member that has the same problem in several shards is named once. */
    public String text(boolean sharded) {
        return problems.stream()
                .map(problem -> new Problem(0, problem.member(), problem.reason()))
                .distinct()
                .map(kind -> location(kind, sharded) + ": " + kind.reason())
                .collect(Collectors.joining("; "));
    }

    private String location(Problem kind, boolean sharded) {
        if (!sharded) {
            return kind.member().isEmpty() ? "the cluster" : kind.member();
        }
        List<String> shards = problems.stream()
                .filter(problem -> problem.member().equals(kind.member())
                        && problem.reason().equals(kind.reason()))
                .map(problem -> Integer.toString(problem.shard()))
                .toList();
        return (kind.member().isEmpty() ? "" : kind.member() + " in ")
                + (shards.size() == 1 ? "shard " : "shards ")
                + String.join(", ", shards);
    }
}
