package io.blockdb.server.grpc;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.security.FakeOidcProvider;
import io.blockdb.testing.Ports;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisAccessControlException;

/** The grants of a group hold over all three protocols, and in requests that one member passes on to another. */
@Tag("full")
@Timeout(900)
class SignOnGroupsTest {
    private static final int MEMBERS = 4;
    private static final String PRINCIPALS = "/api/v1/auth/principals";

    @Test
    void membersOfAGroupWorkThroughEveryMember(@TempDir Path root) throws Exception {
        String admin;
        try (BlockDb db = BlockDb.open(root.resolve("node0"), Options.defaults())) {
            String id = db.principals()
                    .add("root", List.of(Grant.of(Role.ADMIN)), "")
                    .id();
            admin = header(db.principals().createToken(id, "", 0, "").text().reveal());
        }
        try (FakeOidcProvider provider = new FakeOidcProvider()) {
            Map<String, String> settings = new HashMap<>(provider.settings());
            try (ShardedServers cluster = new ShardedServers(root, 2, settings)) {
                cluster.growTo(MEMBERS - 1, admin);
                int redisPort = Ports.reserve();
                settings.put("redis.port", Integer.toString(redisPort));
                cluster.growTo(MEMBERS, admin);
                RunningServer last = cluster.member(MEMBERS - 1);
                String finance = "{\"name\":\"Finance\",\"group\":\"finance\",\"role\":\"admin\"}";
                String group = last.post(PRINCIPALS, finance, admin).field("id");
                assertEquals(
                        409,
                        last.post(PRINCIPALS, finance.replace("Finance", "Again"), admin)
                                .status());
                for (int member = 0; member < MEMBERS; member++) {
                    RunningServer asked = cluster.member(member);
                    await(
                            "it has the keys and the group",
                            () -> !personAt(asked, token(provider, "early")).isEmpty());
                }

                firstLoginsAtOnce(cluster, provider);
                try (GrpcClient grpc = new GrpcClient(last.port());
                        Jedis redis = new Jedis("127.0.0.1", redisPort, 60_000)) {
                    grpc.as("Bearer " + token(provider, "grpc")).call(GrpcClient.put("grpc", "k", "v"));
                    redis.auth(token(provider, "redis"));
                    redis.set("k", "v");
                    for (String table : List.of("grpc", "redis")) {
                        assertEquals(
                                table,
                                last.get("/api/v1/get/k?table=" + table, admin).field("author_name"));
                    }
                    passedOn(cluster, provider, admin);

                    assertEquals(
                            200,
                            last.send("DELETE", PRINCIPALS + "/" + group, "", admin)
                                    .status());
                    assertThrows(JedisAccessControlException.class, () -> redis.get("k"));
                }
            }
        }
    }

    /** A person's first requests reach all members together. */
    private static void firstLoginsAtOnce(ShardedServers cluster, FakeOidcProvider provider) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(MEMBERS);
        try {
            for (int person = 0; person < 5; person++) {
                String token = token(provider, "person" + person);
                List<Callable<String>> logins = new ArrayList<>();
                for (int member = 0; member < MEMBERS; member++) {
                    RunningServer asked = cluster.member(member);
                    logins.add(() -> personAt(asked, token));
                }
                Set<String> ids = new HashSet<>();
                for (Future<String> id : threads.invokeAll(logins)) {
                    ids.add(id.get());
                }
                assertEquals(List.of(16), ids.stream().map(String::length).toList(), ids::toString);
            }
        } finally {
            threads.shutdown();
        }
    }

    /** Each request is a first login. One member lacks shard 1, and three do not have the transaction. */
    private static void passedOn(ShardedServers cluster, FakeOidcProvider provider, String admin) throws Exception {
        String key = cluster.key("t", "k", 1);
        String entry = "{\"table\":\"t\",\"key\":\"" + key + "\"";
        assertEquals(
                201,
                cluster.member(0)
                        .post("/api/v1/put", entry + ",\"value\":\"v\"}", admin)
                        .status());
        for (int member = 0; member < MEMBERS; member++) {
            RunningServer asked = cluster.member(member);
            String reader = header(token(provider, "reader" + member));
            assertEquals(
                    "v", asked.get("/api/v1/get/" + key + "?table=t", reader).field("value"));

            String person = header(token(provider, "tx" + member));
            String path = "/api/v1/tx/" + asked.post("/api/v1/tx", "", person).field("tx_id");
            assertEquals("v", asked.post(path + "/get", entry + "}", person).field("value"));
            asked.post(path + "/put", "{\"table\":\"t\",\"key\":\"tx" + member + "\",\"value\":\"v\"}", person);
            assertEquals(200, asked.post(path + "/commit", "", person).status());
            assertEquals(
                    "tx" + member,
                    asked.get("/api/v1/get/tx" + member + "?table=t", admin).field("author_name"));
        }
    }

    private static String personAt(RunningServer member, String token) throws Exception {
        return member.get("/api/v1/auth/whoami", header(token)).field("principal");
    }

    private static String token(FakeOidcProvider provider, String subject) throws Exception {
        return provider.token(
                provider.claims(subject, Instant.now().plusSeconds(3600)).claim("groups", List.of("finance")));
    }

    private static String header(String token) {
        return "Authorization: Bearer " + token;
    }
}
