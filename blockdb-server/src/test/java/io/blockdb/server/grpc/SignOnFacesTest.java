package io.blockdb.server.grpc;

import static io.blockdb.server.http.ShardedServers.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.http.RunningServer;
import io.blockdb.server.http.ShardedServers;
import io.blockdb.server.security.FakeOidcProvider;
import io.blockdb.testing.Ports;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/** A provider's token writes over all three protocols, in a cluster with shards. */
@Tag("full")
class SignOnFacesTest {
    @Test
    void eachProtocolRecordsThePersonAsAuthor(@TempDir Path root) throws Exception {
        String admin;
        try (BlockDb db = BlockDb.open(root.resolve("node0"), Options.defaults())) {
            String id = db.principals()
                    .add("root", List.of(Grant.of(Role.ADMIN)), "")
                    .id();
            admin = "Authorization: Bearer "
                    + db.principals().createToken(id, "", 0, "").text().reveal();
        }
        try (FakeOidcProvider provider = new FakeOidcProvider()) {
            int redisPort = Ports.reserve();
            Map<String, String> settings = new HashMap<>(provider.settings());
            settings.put("redis.port", Integer.toString(redisPort));
            String token = provider.token(provider.claims("17", Instant.now().plusSeconds(3600)));
            try (ShardedServers cluster = new ShardedServers(root, 2, settings);
                    GrpcClient grpc = new GrpcClient(cluster.member(0).port());
                    Jedis redis = new Jedis("127.0.0.1", redisPort, 60_000)) {
                RunningServer http = cluster.member(0);
                String ada = "{\"name\":\"Ada\",\"subject\":\"17\",\"role\":\"writer\"}";
                assertEquals(
                        201, http.post("/api/v1/auth/principals", ada, admin).status());
                String header = "Authorization: Bearer " + token;
                await(
                        "the keys are known",
                        () -> http.get("/api/v1/auth/whoami", header).status() == 200);

                http.post("/api/v1/put", "{\"table\":\"http\",\"key\":\"k\",\"value\":\"v\"}", header);
                grpc.as("Bearer " + token).call(GrpcClient.put("grpc", "k", "v"));
                redis.auth(token);
                redis.set("k", "v");

                for (String table : List.of("http", "grpc", "redis")) {
                    assertEquals(
                            "Ada",
                            http.get("/api/v1/get/k?table=" + table, admin).field("author_name"));
                    assertEquals(
                            403,
                            http.get("/api/v1/get/k?table=" + table, header).status());
                }
            }
        }
    }
}
