package io.blockdb.raft.placement;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.proof.MerkleTree;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Computes which members should hold and lead each shard, as a pure function of their node IDs.
 *
 * <p>All members hold shard 0, because it stores the principals and its Raft group defines the membership. The other
 * shards use rendezvous hashing with bounded loads: each pair of a shard and a member has a hash score, and the best
 * pairs are chosen first while the member has capacity. Few replicas therefore move when a member joins or leaves, and
 * the members' replica counts differ by at most one.
 */
public final class Placement {
    private final List<String> members;
    private final List<List<String>> holders = new ArrayList<>();
    private final Map<Integer, String> leaders = new TreeMap<>();

    private record Candidate(int shard, String member, long score) {}

    /**
     * Computes the placement.
     *
     * @param names the members' node IDs; at least one
     */
    Placement(Collection<String> names, int shards, int replicas) {
        this.members = names.stream().sorted().toList();
        List<Candidate> pairs = new ArrayList<>();
        for (int shard = 0; shard < shards; shard++) {
            holders.add(new ArrayList<>());
            for (String member : members) {
                pairs.add(new Candidate(shard, member, score(shard, member)));
            }
        }
        pairs.sort(Comparator.comparingLong(Candidate::score).reversed());
        int share = replicas * (shards - 1) / members.size();
        for (int capacity : List.of(share, share + 1, shards)) {
            for (Candidate candidate : pairs) {
                List<String> chosen = holders.get(candidate.shard);
                if (!chosen.contains(candidate.member)
                        && (candidate.shard == 0 || (chosen.size() < replicas && load(candidate.member) < capacity))) {
                    chosen.add(candidate.member);
                }
            }
        }
        evenOutLoads();
        for (int maxPerLeader = 1; leaders.size() < shards; maxPerLeader++) {
            for (int shard = 0; shard < shards; shard++) {
                if (!leaders.containsKey(shard)) {
                    assignLeader(shard, maxPerLeader, new HashSet<>());
                }
            }
        }
    }

    public List<String> holders(int shard) {
        return List.copyOf(holders.get(shard));
    }

    public String leader(int shard) {
        return Objects.requireNonNull(leaders.get(shard));
    }

    private static long score(int shard, String member) {
        return ByteBuffer.wrap(MerkleTree.leafHash((shard + "/" + member).getBytes(UTF_8))
                                .toBytes())
                        .getLong()
                >>> 2;
    }

    private long load(String member) {
        return holders.stream().skip(1).filter(each -> each.contains(member)).count();
    }

    /**
     * Moves replicas from the fullest member to the emptiest, until their counts differ by at most one. The greedy pass
     * can leave an imbalance, if the only members with capacity already held the last shards.
     */
    private void evenOutLoads() {
        for (; ; ) {
            String fullest = Collections.max(members, Comparator.comparingLong(this::load));
            String emptiest = Collections.min(members, Comparator.comparingLong(this::load));
            if (load(fullest) - load(emptiest) <= 1) {
                return;
            }
            int moved = IntStream.range(1, holders.size())
                    .boxed()
                    .filter(shard -> holders.get(shard).contains(fullest)
                            && !holders.get(shard).contains(emptiest))
                    .max(Comparator.comparingLong(shard -> score(shard, emptiest) - score(shard, fullest)))
                    .orElseThrow();
            holders.get(moved).remove(fullest);
            holders.get(moved).add(emptiest);
        }
    }

    /**
     * Assigns a shard to a leader that then leads at most {@code maxPerLeader} shards, and returns whether that was
     * possible. If necessary, other shards are reassigned along an augmenting path, as in bipartite matching.
     */
    private boolean assignLeader(int shard, int maxPerLeader, Set<String> tried) {
        for (String member : holders.get(shard)) {
            if (tried.add(member)) {
                List<Integer> led = leaders.keySet().stream()
                        .filter(other -> leader(other).equals(member))
                        .toList();
                if (led.size() < maxPerLeader
                        || led.stream().anyMatch(other -> assignLeader(other, maxPerLeader, tried))) {
                    leaders.put(shard, member);
                    return true;
                }
            }
        }
        return false;
    }
}
