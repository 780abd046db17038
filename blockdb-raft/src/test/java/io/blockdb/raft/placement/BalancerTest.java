package io.blockdb.raft.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.VerifierKey;
import io.blockdb.raft.calls.Calls;
import io.blockdb.raft.calls.Voter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which copies the balancer begins, when member c lacks the shards 1 to 3 that a and b hold. */
final class BalancerTest {
    private static final int SHARDS = 4;
    private static final List<Voter> MEMBERS = Stream.of("a", "b", "c")
            .map(name -> new Voter(name, name + "~1", name))
            .toList();

    private static ShardLayout layout;

    private final List<ReplicaStatus> replicas = new ArrayList<>();

    @BeforeAll
    static void createLedgers(@TempDir Path temp) throws IOException {
        Options options = Options.defaults().withSegmentSize(1 << 20).withDiskReserve(0);
        List<VerifierKey> keys = new ArrayList<>();
        for (int shard = 0; shard < SHARDS; shard++) {
            try (BlockDb ledger = BlockDb.open(temp.resolve("shard-" + shard), options)) {
                keys.add(ledger.keys().get(0).key());
            }
        }
        layout = new ShardLayout(3, keys);
    }

    private static ReplicaStatus replica(int shard, String member, String problem, List<Voter> voters) {
        return new ReplicaStatus(shard, member, member, problem, member.equals("a"), true, true, 1, voters, 100, "", 0);
    }

    /** Runs several steps, in which c rejects the copies of {@code rejected}. Returns the shards that it accepted. */
    private Set<Integer> acceptedCopies(Set<Integer> rejected) {
        MEMBERS.forEach(member -> replicas.add(replica(0, member.nodeId(), "", MEMBERS)));
        for (int shard = 1; shard < SHARDS; shard++) {
            replicas.add(replica(shard, "a", "", MEMBERS.subList(0, 2)));
            replicas.add(replica(shard, "b", "", MEMBERS.subList(0, 2)));
        }
        Set<Integer> accepted = new HashSet<>();
        Holder holder = Calls.proxy(Holder.class, (proxy, method, arguments) -> {
            if (method.getName().equals("adopt")) {
                int shard = (Integer) arguments[0];
                if (rejected.contains(shard)) {
                    throw new IOException("the copy is rejected");
                }
                accepted.add(shard);
            }
            return null;
        });
        Balancer balancer = new Balancer(server -> holder);
        for (int step = 0; step < 5; step++) {
            balancer.step(new ClusterTopology(MEMBERS, replicas), layout);
        }
        return accepted;
    }

    @Test
    void oneShardIsCopiedAtATime() {
        assertEquals(Set.of(1), acceptedCopies(Set.of()));
    }

    @Test
    void anUndeletableReplicaDelaysNoOtherShard() {
        replicas.add(ReplicaStatus.closed(1, "c", "c", "c cannot delete its unused replica"));
        assertEquals(Set.of(2), acceptedCopies(Set.of(1)));
    }

    @Test
    void aCopyInProgressKeepsItsTurnWhenACallFails() {
        replicas.add(replica(1, "c", "the replica is catching up", List.of()));
        assertEquals(Set.of(), acceptedCopies(Set.of(1)));
    }
}
