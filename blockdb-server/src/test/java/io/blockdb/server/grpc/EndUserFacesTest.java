package io.blockdb.server.grpc;

import static io.blockdb.server.grpc.GrpcClient.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.testing.Ports;
import io.blockdb.v1.DeleteRequest;
import io.blockdb.v1.OnBehalfOf;
import io.blockdb.v1.TransactRequest;
import io.blockdb.v1.TransactResponse;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.util.SafeEncoder;

/** Every write of HTTP, gRPC and the Redis protocol can name an end user, and the caller stays its author. */
@Tag("gate")
class EndUserFacesTest {
    @Nested
    class Alone extends Faces {
        @Override
        AutoCloseable start(Path root, Map<String, String> settings) throws IOException {
            settings.put("redis.port", Integer.toString(redisPort));
            settings.put("cluster.node_id", "node0");
            server = new RunningServer(root.resolve("node0"), settings);
            return server;
        }
    }

    /** The member that is asked has joined last, so it passes on what only a leader does. */
    @Nested
    @Tag("full")
    class InAClusterWithShards extends Faces {
        @Override
        AutoCloseable start(Path root, Map<String, String> settings) throws Exception {
            ShardedServers cluster = new ShardedServers(root, 3, settings);
            settings.put("redis.port", Integer.toString(redisPort));
            cluster.growTo(2, as("admin"));
            server = cluster.member(1);
            await(
                    "the new member has its keys",
                    () -> server.get("/api/v1/ledger/checkpoints", as("admin")).status() == 200);
            return cluster;
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Faces {
        private static final String FIELDS = "\"on_behalf_of\":\"ann\",\"reference\":\"T-17\"";
        private static final String QUERY = "on_behalf_of=ann&reference=T-17";

        RunningServer server;
        int redisPort;

        private final Map<String, String> ids = new HashMap<>();
        private final Map<String, String> tokens = new HashMap<>();
        private AutoCloseable running;

        abstract AutoCloseable start(Path root, Map<String, String> settings) throws Exception;

        @BeforeAll
        void begin(@TempDir Path root) throws Exception {
            try (BlockDb db =
                    BlockDb.open(root.resolve("node0"), Options.defaults().withNodeName("node0"))) {
                Map<String, List<Role>> roles = Map.of(
                        "admin", List.of(Role.ADMIN),
                        "shop", List.of(Role.READER, Role.WRITER),
                        "reader", List.of(Role.READER),
                        "blind", List.of(Role.WRITER),
                        "other", List.of(Role.WRITER));
                for (String name : roles.keySet()) {
                    List<Grant> grants = roles.get(name).stream().map(Grant::of).toList();
                    String id = db.principals().add(name, grants, "").id();
                    ids.put(name, id);
                    tokens.put(
                            name,
                            db.principals().createToken(id, "", 0, "").text().reveal());
                }
            }
            redisPort = Ports.reserve();
            running = start(root, new HashMap<>(Map.of("auth.enabled", "true")));
        }

        @AfterAll
        void end() throws Exception {
            running.close();
        }

        String as(String name) {
            return "Authorization: Bearer " + tokens.get(name);
        }

        private Answer post(String caller, String path, String body, int status) throws IOException {
            Answer answer = server.post("/api/v1/" + path, body, as(caller));
            assertEquals(status, answer.status(), answer.body());
            return answer;
        }

        private String table(String name) throws IOException {
            post("admin", "tables", "{\"name\":\"" + name + "\",\"policy\":\"versioned\",\"erasable\":true}", 201);
            return name;
        }

        /** The authors of all entries of a key, with names in the place of the ids. */
        private List<String> authors(String table, String key) throws IOException {
            String history = server.get("/api/v1/history/" + key + "?table=" + table, as("admin"))
                    .body();
            for (String name : ids.keySet()) {
                history = history.replace(ids.get(name), name);
            }
            return Pattern.compile("\"author\":\"([^\"]*)\"")
                    .matcher(history)
                    .results()
                    .map(found -> found.group(1))
                    .toList();
        }

        private static String put(String table, String more) {
            return "{\"table\":\"" + table + "\",\"key\":\"k\",\"value\":\"v\"" + (more.isEmpty() ? "" : ",") + more
                    + "}";
        }

        /** Enough keys to reach every shard. */
        private static String batch(String table, String more) {
            return IntStream.range(0, 9)
                    .mapToObj(i -> "{\"key\":\"k" + (i == 0 ? "" : i) + "\",\"value\":\"v\"}")
                    .collect(Collectors.joining(
                            ",", "{\"table\":\"" + table + "\"," + more + ",\"operations\":[", "]}"));
        }

        @Test
        void http() throws IOException {
            String table = table("http");
            String first = post("shop", "put", put(table, FIELDS), 201).field("sequence_number");
            post("shop", "batch", batch(table, FIELDS), 201);
            server.send("DELETE", "/api/v1/keys/k?table=http&" + QUERY, "", as("shop"));
            String tx = "tx/" + post("shop", "tx", "{" + FIELDS + "}", 201).field("tx_id");
            post("shop", tx + "/put", put(table, ""), 200);
            post("shop", tx + "/commit", "{}", 200);
            post("shop", "import?table=http&" + QUERY, "[{\"key\":\"k\",\"value\":\"w\"}]", 200);
            post("shop", "put", put(table, ""), 201);
            post("shop", "ingest/events?key=id&" + QUERY, "[{\"id\":\"k\"}]", 200);
            String erase = "{\"table\":\"http\",\"key\":\"k\",\"reason\":\"asked\",\"sequence_number\":" + first;
            post("admin", "erase", erase + "," + FIELDS + "}", 200);
            String ledger = server.get("/api/v1/get/k?table=http", as("admin")).field("ledger_id");

            String ann = "shop/ann#T-17";
            assertEquals(List.of(ann, ann, ann, ann, ann, "shop"), authors(table, "k"));
            assertEquals(List.of(ann), authors(table, "k8"));
            assertEquals(List.of(ann), authors("events", "k"));
            assertEquals(
                    ids.get("admin") + "/ann#T-17",
                    server.get("/api/v1/erasures?ledger=" + ledger, as("admin")).field("author"));
        }

        @Test
        void tablesAsPaths() throws IOException {
            String path = "/" + table("paths") + "/key/k?" + QUERY;
            String json = "Content-Type: application/json";
            server.send("PUT", path, "{\"value\":\"v\"}", as("shop"), json);
            server.send("DELETE", path, "", as("shop"));
            assertEquals(List.of("shop/ann#T-17", "shop/ann#T-17"), authors("paths", "k"));

            Answer refused = server.send("PUT", "/unmade/key/k?reference=T-17", "{\"value\":\"v\"}", as("admin"), json);
            assertEquals(400, refused.status(), refused.body());
            assertFalse(server.get("/api/v1/tables", as("admin")).body().contains("unmade"));
        }

        @Test
        void aRouteWithoutFieldsRefusesThem() throws IOException {
            String table = table("late");
            String tx = "tx/" + post("shop", "tx", "{}", 201).field("tx_id");
            post("shop", tx + "/put", put(table, ""), 200);
            for (String path : List.of(tx + "/commit", tx + "/rollback", "auth/logout")) {
                assertEquals(
                        "unknown field 'on_behalf_of': this path has none",
                        post("shop", path, "{" + FIELDS + "}", 400).field("message"));
            }
            assertEquals(List.of(), authors(table, "k"));
            post("shop", tx + "/commit", "", 200);
        }

        @Test
        void httpRefusesWhatItWouldNotRecord() throws IOException {
            String table = table("refused");
            for (String bad : List.of(
                    "\"on_behalf_of\":\"\"",
                    "\"on_behalf_of\":7",
                    "\"on_behalf_of\":null",
                    "\"reference\":\"T-17\"",
                    "\"on_behalf_of\":\"" + ids.get("admin") + "/ann\"",
                    "\"on_behalf_of\":\"ann\\u0000x\"")) {
                post("shop", "put", put(table, bad), 400);
                post("shop", "batch", batch(table, bad), 400);
                post("shop", "tx", "{" + bad + "}", 400);
            }
            post("shop", "batch", "{\"operations\":[" + put(table, FIELDS) + "]}", 400);
            post("shop", "tx", "{\"read_only\":true," + FIELDS + "}", 400);
            post("shop", "ingest/unmade?key=id&on_behalf_of=a%23b", "[{\"id\":\"k\"}]", 400);
            post("shop", "import?table=refused&reference=x", "[{\"key\":\"k\",\"value\":\"w\"}]", 400);
            post("reader", "put", put(table, "\"on_behalf_of\":\"admin\""), 403);
            String tx = "tx/" + post("shop", "tx", "{}", 201).field("tx_id");
            post("shop", tx + "/put", put(table, FIELDS), 400);
            post("shop", tx + "/commit", "{}", 200);

            assertEquals(List.of(), authors(table, "k"));
            assertFalse(server.get("/api/v1/tables", as("admin")).body().contains("unmade"));
        }

        @Test
        void grpc() throws IOException {
            String table = table("grpc");
            OnBehalfOf ann =
                    OnBehalfOf.newBuilder().setUser("ann").setReference("T-17").build();
            try (GrpcClient anybody = new GrpcClient(server.port())) {
                GrpcClient shop = anybody.as("Bearer " + tokens.get("shop"));
                shop.call(GrpcClient.put(table, "k", "v").setOnBehalfOf(ann));
                shop.call(DeleteRequest.newBuilder()
                        .setTable(table)
                        .setKey(bytes("k"))
                        .setOnBehalfOf(ann));
                shop.call(GrpcClient.batch(table, 0, 9, "v")
                        .addOperations(GrpcClient.operation(table, "k", "v"))
                        .setOnBehalfOf(ann.toBuilder().clearReference()));
                try (var steps = shop.open(GrpcClient.SERVICE + "Transact", TransactResponse.parser())) {
                    steps.send(TransactRequest.newBuilder()
                                    .setBegin(TransactRequest.Begin.newBuilder().setOnBehalfOf(ann)))
                            .send(TransactRequest.newBuilder().setWrite(GrpcClient.operation(table, "k", "w")))
                            .send(TransactRequest.newBuilder().setCommit(TransactRequest.End.newBuilder()))
                            .rest();
                }
                GrpcClient.refusal(
                        Status.Code.INVALID_ARGUMENT,
                        () -> shop.call(GrpcClient.put(table, "k", "v").setOnBehalfOf(OnBehalfOf.newBuilder())));
            }
            assertEquals(List.of("shop/ann#T-17", "shop/ann#T-17", "shop/ann", "shop/ann#T-17"), authors(table, "k"));
        }

        private static void actor(Jedis redis, String... words) {
            redis.sendCommand(() -> SafeEncoder.encode("BLOCKDB.ACTOR"), words);
        }

        private static void begin(Jedis redis) {
            redis.sendCommand(Protocol.Command.MULTI);
            redis.sendCommand(Protocol.Command.SET, "k", "v");
        }

        @Test
        void aRedisConnectionKeepsNoEndUser() throws IOException {
            try (Jedis redis = new Jedis("127.0.0.1", redisPort, 60_000)) {
                redis.auth(tokens.get("shop"));
                assertThrows(JedisDataException.class, () -> actor(redis, "eve"));
                begin(redis);
                actor(redis, "ann", "T-17");
                assertEquals(List.of("OK", "OK"), SafeEncoder.encodeObject(redis.sendCommand(Protocol.Command.EXEC)));
                assertThrows(JedisDataException.class, () -> actor(redis, "eve"));
                redis.set("k", "v");
                begin(redis);
                actor(redis, "eve");
                redis.sendCommand(Protocol.Command.DISCARD);
                for (String bad : List.of("a/b", "a b c", "eve")) {
                    begin(redis);
                    if (bad.equals("eve")) {
                        actor(redis, "ann");
                    }
                    assertThrows(JedisDataException.class, () -> actor(redis, bad.split(" ")));
                    assertThrows(JedisDataException.class, () -> redis.sendCommand(Protocol.Command.EXEC));
                }
                begin(redis);
                redis.sendCommand(Protocol.Command.EXEC);
            }
            assertEquals(List.of("shop/ann#T-17", "shop", "shop"), authors("redis", "k"));
        }

        @Test
        void aRequestIdBelongsToItsEndUser() throws IOException {
            String table = table("ids");
            for (String user : List.of("ann", "bob", "ann")) {
                server.post(
                        "/api/v1/batch",
                        batch(table, "\"on_behalf_of\":\"" + user + "\""),
                        as("shop"),
                        "Idempotency-Key: 1");
            }
            assertEquals(List.of("shop/ann", "shop/bob"), authors("ids", "k"));
        }

        @Test
        void aWriterWhoMayNotReadStillKnowsItsOwnEntries() throws IOException {
            String body = batch(table("own"), FIELDS);
            String ledger = server.post("/api/v1/batch", body, as("blind"), "Idempotency-Key: one")
                    .field("ledger_id");
            assertEquals(
                    "true",
                    server.post("/api/v1/batch", body, as("blind"), "Idempotency-Key: one")
                            .field("existing"));
            String request = "{\"request_id\":\"one\",\"ledger\":\"" + ledger + "\"," + FIELDS + "}";
            String tx = post("blind", "tx", "{" + FIELDS + "}", 201).field("tx_id");
            post("blind", "tx/" + tx + "/put", put("own", ""), 200);
            post("blind", "tx/" + tx + "/commit", "{}", 200);
            for (String question : List.of(request, "{\"tx_id\":\"" + tx + "\"}")) {
                assertTrue(post("blind", "ledger/written", question, 200).body().contains("\"salts\""));
                assertEquals(
                        "null", post("other", "ledger/written", question, 200).field("written"));
            }
            assertEquals(
                    403,
                    server.get("/api/v1/tx/" + tx + "/receipt", as("other")).status());

            String event = "[{\"id\":\"k\"}]";
            post("blind", "ingest/blind?key=id&on_behalf_of=ann", event, 200);
            assertEquals(
                    "1",
                    post("blind", "ingest/blind?key=id&on_behalf_of=bob", event, 200)
                            .field("existing"));
            post("other", "ingest/blind?key=id&on_behalf_of=" + ids.get("blind"), event, 409);
        }

        private String changedBy(String caller, String author) throws IOException {
            Answer diff = server.get("/api/v1/diff?table=found&keys_only=true&author=" + author, as(caller));
            return diff.status() != 200
                    ? Integer.toString(diff.status())
                    : Pattern.compile("\"key\":\"([^\"]*)\"")
                            .matcher(diff.body())
                            .results()
                            .map(found -> found.group(1))
                            .collect(Collectors.joining());
        }

        @Test
        void anAuthorSearchFindsPrincipalsAndEndUsersWithoutConfusingThem() throws IOException {
            String table = table("found");
            String admin = ids.get("admin");
            post("shop", "put", put(table, FIELDS).replace("\"k\"", "\"a\""), 201);
            post("shop", "put", put(table, "\"on_behalf_of\":\"" + admin + "\"").replace("\"k\"", "\"b\""), 201);
            post("other", "put", put(table, "\"on_behalf_of\":\"ann\"").replace("\"k\"", "\"c\""), 201);
            post("admin", "put", put(table, "").replace("\"k\"", "\"d\""), 201);

            assertEquals("ab", changedBy("admin", "shop"));
            assertEquals("ab", changedBy("reader", ids.get("shop")));
            assertEquals("ac", changedBy("reader", "ann"));
            assertEquals("a", changedBy("admin", "shop/ann"));
            assertEquals("a", changedBy("reader", "/ann%23T-17"));
            assertEquals("d", changedBy("admin", admin));
            assertEquals("b", changedBy("admin", "/" + admin));
            assertEquals("", changedBy("admin", "/anne"));
            assertEquals("", changedBy("admin", "anne"));
            assertEquals("", changedBy("reader", "shop/ann"));
            String hidden = server.get("/api/v1/diff?table=found&author=shop/ann", as("reader"))
                    .body();
            assertTrue(hidden.contains("\"warnings\":[\"No principal was searched for 'shop/ann'"), hidden);
            for (String caller : List.of("admin", "shop", "reader")) {
                assertEquals(
                        caller.equals("reader") ? "" : "shop",
                        server.get("/api/v1/get/a?table=found", as(caller)).field("author_name"));
            }
            assertEquals(
                    "shop", server.get("/api/v1/get/b?table=found", as("admin")).field("author_name"));
        }
    }
}
