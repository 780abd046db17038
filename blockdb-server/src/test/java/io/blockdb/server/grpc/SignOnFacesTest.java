package io.blockdb.server.grpc;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.security.FakeOidcProvider;
import io.blockdb.testing.Ports;
import io.blockdb.v1.WatchRequest;
import io.blockdb.v1.WatchResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisAccessControlException;

/** A provider's token works over all three protocols, on a follower in a cluster of three members with shards. */
@Tag("full")
class SignOnFacesTest {
    @Test
    void aFollowerAcceptsATokenUntilItExpires(@TempDir Path root) throws Exception {
        String admin;
        try (BlockDb db = BlockDb.open(root.resolve("node0"), Options.defaults())) {
            String id = db.principals()
                    .add("root", List.of(Grant.of(Role.ADMIN)), "")
                    .id();
            admin = "Authorization: Bearer "
                    + db.principals().createToken(id, "", 0, "").text().reveal();
        }
        try (FakeOidcProvider provider = new FakeOidcProvider()) {
            Map<String, String> settings = new HashMap<>(provider.settings());
            try (ShardedServers cluster = new ShardedServers(root, 2, settings)) {
                int[] redisPorts = new int[3];
                for (int member = 1; member < 3; member++) {
                    redisPorts[member] = Ports.reserve();
                    settings.put("redis.port", Integer.toString(redisPorts[member]));
                    cluster.growTo(member + 1, admin);
                }
                // Shard 0 has the principals.
                int chosen = cluster.member(1)
                                .get("/metrics", admin)
                                .body()
                                .contains("blockdb_cluster_leader{shard=\"0\"} 0")
                        ? 1
                        : 2;
                RunningServer follower = cluster.member(chosen);
                for (String person : List.of(
                        "{\"name\":\"Ada\",\"subject\":\"17\",\"role\":\"writer\"}",
                        "{\"name\":\"Bob\",\"subject\":\"18\",\"role\":\"reader\"}")) {
                    assertEquals(
                            201,
                            cluster.member(0)
                                    .post("/api/v1/auth/principals", person, admin)
                                    .status());
                }
                String bob = "Authorization: Bearer " + token(provider, "18", 3600);
                await(
                        "it has the keys and the principals",
                        () -> follower.get("/api/v1/auth/whoami", bob).status() == 200);
                try (GrpcClient grpc = new GrpcClient(follower.port());
                        Jedis redis = new Jedis("127.0.0.1", redisPorts[chosen], 60_000)) {
                    // Each protocol gets a token that no member has seen.
                    redis.auth(token(provider, "17", 3600));
                    String ada = "Authorization: Bearer " + token(provider, "17", 3600);
                    follower.post("/api/v1/put", "{\"table\":\"http\",\"key\":\"k\",\"value\":\"v\"}", ada);
                    grpc.as("Bearer " + token(provider, "17", 3600)).call(GrpcClient.put("grpc", "k", "v"));
                    redis.set("k", "v");

                    for (String table : List.of("http", "grpc", "redis")) {
                        assertEquals(
                                "Ada",
                                cluster.member(0)
                                        .get("/api/v1/get/k?table=" + table, admin)
                                        .field("author_name"));
                        assertEquals(
                                403,
                                follower.get("/api/v1/get/k?table=" + table, ada)
                                        .status());
                    }
                    await(
                            "streams open before their token expires",
                            () -> streamsEnd(token(provider, "18", 3), follower, grpc, redis));
                }
            }
        }
    }

    private static String token(FakeOidcProvider provider, String subject, int seconds) throws Exception {
        return provider.token(provider.claims(subject, Instant.now().plusSeconds(seconds)));
    }

    /** Returns false if the token has expired too early to show anything. */
    private static boolean streamsEnd(String token, RunningServer http, GrpcClient grpc, Jedis redis) throws Exception {
        WatchRequest.Builder request =
                WatchRequest.newBuilder().setTable("grpc").setFromSequence(0);
        try (GrpcClient.Exchange<WatchResponse> watch =
                grpc.as("Bearer " + token).start(request, WatchResponse.parser())) {
            try {
                watch.next();
                redis.auth(token);
            } catch (StatusRuntimeException | JedisAccessControlException expired) {
                return false;
            }
            RunningServer.Answer feed = http.get("/api/v1/watch?table=http", "Authorization: Bearer " + token);
            assertTrue(feed.body().contains("Unauthorized"), feed.body());
            assertEquals(
                    Status.Code.UNAUTHENTICATED,
                    assertThrows(StatusRuntimeException.class, watch::rest)
                            .getStatus()
                            .getCode());
            assertThrows(JedisAccessControlException.class, () -> redis.get("k"));
            return feed.status() == 200;
        }
    }
}
