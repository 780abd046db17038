package io.blockdb.raft.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.calls.Voter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The moves for shard 1 of two, after member {@code old} was removed from a cluster that keeps a, b and c. */
final class ClusterTopologyTest {
    private static final Options OPTIONS =
            Options.defaults().withSegmentSize(1 << 20).withDiskReserve(0);

    private static final List<Voter> MEMBERS = voters("a b c");

    private static ShardLayout layout;

    @BeforeAll
    static void createLedgers(@TempDir Path temp) throws IOException {
        try (BlockDb one = BlockDb.open(temp.resolve("0"), OPTIONS);
                BlockDb other = BlockDb.open(temp.resolve("1"), OPTIONS)) {
            layout = new ShardLayout(
                    3, List.of(one.keys().get(0).key(), other.keys().get(0).key()));
        }
    }

    private static List<Voter> voters(String names) {
        return Arrays.stream(names.split(" ", -1))
                .map(name -> new Voter(name, name + "~1", name))
                .toList();
    }

    private static ReplicaStatus replica(int shard, Voter server, List<Voter> voters, boolean signs) {
        return new ReplicaStatus(
                shard,
                server.nodeId(),
                server.raftAddress(),
                "",
                server.nodeId().equals("a"),
                true,
                signs,
                1,
                voters,
                100,
                "",
                0);
    }

    /** Member a leads if it has a replica. */
    @ParameterizedTest
    @CsvSource({
        // voters, servers with a replica, those with a key, the moves that are possible now
        "a b old,   a b old,   a b old,   ADD c",
        "a b c old, a b c old, a b old,   ''",
        "a b c old, a b c old, a b c old, REMOVE old",
        "a b c old, a b c old, nobody,    REMOVE old",
        "a b c,     a b c old, a b c,     DELETE old",
        "a b c,     a b,       a b,       REMOVE c",
        "a b old,   b old,     b old,     ''",
        "a b c,     a b c,     a b c,     ''"
    })
    void aReplicaLeavesOnlyWhenItsSuccessorServesAndSigns(
            String voters, String holders, String signers, String expected) {
        List<ReplicaStatus> replicas = new ArrayList<>();
        MEMBERS.forEach(member -> replicas.add(replica(0, member, MEMBERS, true)));
        voters(holders)
                .forEach(holder -> replicas.add(
                        replica(1, holder, voters(voters), voters(signers).contains(holder))));
        assertEquals(
                expected,
                new ClusterTopology(MEMBERS, replicas)
                        .plan(layout).stream()
                                .filter(move -> move.kind() != RebalanceMove.Kind.LEAD
                                        && move.waitsFor().isEmpty())
                                .map(move -> move.kind() + " " + move.member().nodeId())
                                .collect(Collectors.joining(", ")));
    }
}
