package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.ShardedServers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The plain text of a cluster's keys, in which a threshold counts each paragraph once. */
@Tag("gate")
class MemberKeysTextTest {
    @Test
    void theKeysOfAMemberFormOneParagraph(@TempDir Path root) throws Exception {
        try (ShardedServers cluster = new ShardedServers(root, 2, Map.of())) {
            RunningServer first = cluster.member(0);
            String ledger = "?ledger=" + cluster.layout().ledger(0);
            String keys = "/api/v1/ledger/keys" + ledger;
            assertEquals(
                    200, first.post("/api/v1/ledger/keys/rotate" + ledger, "{}").status());
            cluster.growTo(2);
            await("three keys", () -> first.get(keys).body().split("\n+").length == 3);
            assertEquals(
                    List.of(2L, 1L),
                    Stream.of(first.get(keys).body().split("\n\n"))
                            .map(member -> member.lines().count())
                            .toList());
        }
    }
}
