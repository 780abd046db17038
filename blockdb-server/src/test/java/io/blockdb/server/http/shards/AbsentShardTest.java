package io.blockdb.server.http.shards;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.ShardedServers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two of five members stop. Shard 1 loses its majority, and shard 0 keeps it. */
@Tag("full")
final class AbsentShardTest {
    private static final String TABLE = "{\"name\":\"visits\",\"erasable\":true,\"erase_after\":\"1y\"}";
    private static final String HOLD = "{\"name\":\"case-1\",\"table\":\"visits\",\"reason\":\"order\"}";

    @Test
    void erasingPausesAndShardZeroAnswersForTheDefinitions(@TempDir Path temp) throws Exception {
        try (ShardedServers cluster = new ShardedServers(temp, 2, Map.of())) {
            cluster.member(0).post("/api/v1/tables", TABLE);
            cluster.member(0).post("/api/v1/holds", HOLD);
            cluster.growTo(5);
            Map<Boolean, List<Integer>> holds = IntStream.range(0, 5)
                    .boxed()
                    .collect(Collectors.partitioningBy(member -> cluster.holds(member, 1)));
            cluster.member(holds.get(true).get(1)).close();
            cluster.member(holds.get(true).get(2)).close();

            for (List<Integer> members : holds.values()) {
                RunningServer member = cluster.member(members.get(0));
                await(
                        () -> member.get("/health").body(),
                        health -> health.contains("shard 1 has no majority, so no hold"));
                await(() -> member.get("/api/v1/holds").body(), listed -> listed.contains("case-1"));
                String tables = member.get("/api/v1/tables?sizes=true").body();
                assertTrue(tables.contains("\"erase_after\":\"1y\""), tables);
                assertFalse(tables.contains("entries_estimated"), tables);
                String repeated = member.post("/api/v1/tables", TABLE).body();
                assertTrue(repeated.contains("\"created\":false"), repeated);
            }
        }
    }
}
