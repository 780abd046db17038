package io.blockdb.raft.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PlacementTest {
    private static List<String> names(int count) {
        return IntStream.rangeClosed(1, count).mapToObj(i -> "node" + i).toList();
    }

    @ParameterizedTest
    @CsvSource({"1,2", "2,8", "3,8", "4,8", "5,8", "9,4", "9,18", "30,64"})
    void spreadsReplicasAndLeadersEvenly(int members, int shards) {
        Placement placement = new Placement(names(members), shards, 3);
        for (int shard = 0; shard < shards; shard++) {
            assertEquals(
                    shard == 0 ? members : Math.min(3, members),
                    Set.copyOf(placement.holders(shard)).size());
            assertTrue(placement.holders(shard).contains(placement.leader(shard)));
        }
        assertEven(
                members,
                name -> IntStream.range(0, shards)
                        .filter(shard -> placement.holders(shard).contains(name))
                        .count());
        assertEven(
                members,
                name -> IntStream.range(0, shards)
                        .filter(shard -> placement.leader(shard).equals(name))
                        .count());
    }

    private static void assertEven(int members, Function<String, Long> load) {
        List<Long> loads = names(members).stream().map(load).toList();
        assertTrue(Collections.max(loads) - Collections.min(loads) <= 1, loads::toString);
    }

    @ParameterizedTest
    @CsvSource({"3,8", "4,8", "8,18", "8,64", "29,64"})
    void aNewMemberMovesAtMostTwiceItsShare(int members, int shards) {
        Placement before = new Placement(names(members), shards, 3);
        Placement after = new Placement(names(members + 1), shards, 3);
        long moved = IntStream.range(1, shards)
                .mapToLong(shard -> after.holders(shard).stream()
                        .filter(name -> !before.holders(shard).contains(name))
                        .count())
                .sum();
        assertTrue(moved <= 2 * Math.ceil(3.0 * (shards - 1) / (members + 1)), moved + " replicas move");
    }

    @Test
    void doesNotDependOnTheOrderOfTheNames() {
        Placement one = new Placement(List.of("a", "b", "c", "d", "e"), 8, 3);
        Placement other = new Placement(List.of("e", "c", "a", "d", "b"), 8, 3);
        for (int shard = 0; shard < 8; shard++) {
            assertEquals(one.holders(shard), other.holders(shard));
            assertEquals(one.leader(shard), other.leader(shard));
        }
    }
}
