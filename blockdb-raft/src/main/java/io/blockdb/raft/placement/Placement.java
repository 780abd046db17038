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
 * Which members should hold and lead each shard: a pure function of their names.
 *
 * <p>All members hold shard 0, because it has the principals and its group is the list of the members. For the others,
 * each pair of a shard and a member has a score from a hash. The best pairs are chosen first, as long as the member has
 * room. So few replicas move when a member comes or goes, and the members differ by one replica at most.
 */
public final class Placement {
    private final List<String> members;
    private final List<List<String>> holders = new ArrayList<>();
    private final Map<Integer, String> leaders = new TreeMap<>();

    private record Candidate(int shard, String member, long score) {}

    /** @param names at least one */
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
        for (int room : List.of(share, share + 1, shards)) {
            for (Candidate candidate : pairs) {
                List<String> chosen = holders.get(candidate.shard);
                if (!chosen.contains(candidate.member)
                        && (candidate.shard == 0 || (chosen.size() < replicas && load(candidate.member) < room))) {
                    chosen.add(candidate.member);
                }
            }
        }
        level();
        for (int most = 1; leaders.size() < shards; most++) {
            for (int shard = 0; shard < shards; shard++) {
                if (!leaders.containsKey(shard)) {
                    lead(shard, most, new HashSet<>());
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

    /** The last shards may have found no member with room that did not hold them already. */
    private void level() {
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

    /** Finds a leader that leads fewer than {@code most} shards, if need be by giving one of its shards to another. */
    private boolean lead(int shard, int most, Set<String> tried) {
        for (String member : holders.get(shard)) {
            if (tried.add(member)) {
                List<Integer> led = leaders.keySet().stream()
                        .filter(other -> leader(other).equals(member))
                        .toList();
                if (led.size() < most || led.stream().anyMatch(other -> lead(other, most, tried))) {
                    leaders.put(shard, member);
                    return true;
                }
            }
        }
        return false;
    }
}
