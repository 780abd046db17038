package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.testing.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class MemberWithoutAuthenticationTest {
    @Test
    void warnsIfTheClusterHasAnAdmin(@TempDir Path data) throws Exception {
        try (BlockDb db = BlockDb.open(data, Options.defaults())) {
            db.principals().add("root", List.of(Grant.of(Role.ADMIN)), "");
        }
        Map<String, String> settings = Map.of(
                "server.port",
                Integer.toString(Ports.reserve()),
                "cluster.shards",
                "2",
                "cluster.node_id",
                "a",
                "cluster.raft_port",
                Integer.toString(Ports.reserve()));
        try (RunningServer member = new RunningServer(data, settings)) {
            await("it warns", () -> member.get("/health").body().contains("Set auth.enabled = true on every member"));
        }
    }
}
