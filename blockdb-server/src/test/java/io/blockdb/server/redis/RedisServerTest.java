package io.blockdb.server.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Directories;
import io.blockdb.testing.Sample;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a ledger adds to the Redis protocol, and the bytes that clients send and get. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RedisServerTest {
    private Path directory;
    private RedisFixture server;

    Map<String, String> settings() throws IOException {
        return Map.of();
    }

    @BeforeAll
    void start(@TempDir Path temp) throws IOException {
        directory = temp;
        server = RedisFixture.start(directory, settings());
    }

    @AfterAll
    void stop() throws IOException {
        server.close();
    }

    private String http(String path) throws IOException {
        return server.http("GET", path, "");
    }

    private String post(String path, String json) throws IOException {
        return server.http("POST", path, json);
    }

    /** The values of a key's revisions, with a minus for one that has none. */
    static String history(RespClient client, String key) throws IOException {
        return Pattern.compile("\"value\", (?:nil|\"([^\"]*))")
                .matcher(client.ask("BLOCKDB.HISTORY", key))
                .results()
                .map(value -> Objects.requireNonNullElse(value.group(1), "-"))
                .collect(Collectors.joining(" "));
    }

    @Test
    void everyValueIsInTheHistoryAlsoOfAPipeline() throws IOException {
        try (RespClient client = server.connect()) {
            assertEquals("+OK", client.ask("SELECT", "3"));
            for (int i = 0; i < 100; i++) {
                client.send("SET", "pipelined", "" + i);
            }
            for (int i = 0; i < 100; i++) {
                assertEquals("+OK", client.reply());
            }
            assertEquals(":1", client.ask("DEL", "pipelined"));
        }
        String history = http("/api/v1/history/pipelined?table=redis-3");
        int at = 0;
        for (int i = 0; i < 100; i++) {
            at = history.indexOf("\"value\":\"" + i + "\"", at);
            assertTrue(at > 0, i + " is missing in " + history);
        }
        assertTrue(history.indexOf("\"kind\":\"delete\"", at) > 0, history);
        assertTrue(http("/api/v1/receipt/pipelined?table=redis-3").contains("\"checkpoint\""));
    }

    @Test
    void countersLoseNothing() {
        int rounds = Sample.size(3, 25);
        List<CompletableFuture<Void>> clients = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            clients.add(CompletableFuture.runAsync(() -> {
                try (RespClient client = server.connect()) {
                    for (int n = 0; n < rounds; n++) {
                        client.send("INCR", "counter");
                        client.send("MULTI");
                        client.send("INCR", "counter");
                        client.send("EXEC");
                    }
                    for (int n = 0; n < 4 * rounds; n++) {
                        String reply = client.reply();
                        assertTrue(!reply.startsWith("-"), reply);
                    }
                } catch (IOException e) {
                    throw new java.io.UncheckedIOException(e);
                }
            }));
        }
        clients.forEach(CompletableFuture::join);
        try (RespClient client = server.connect()) {
            assertEquals("\"" + 16 * rounds + "\"", client.ask("GET", "counter"));
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    @Test
    void aValueThatExpiresAtOnceIsGone() throws IOException {
        try (RespClient client = server.connect()) {
            for (int i = 0; i < 20; i++) {
                client.send("SET", "short", "a", "PX", "1");
                client.send("SET", "long", "b");
            }
            for (int i = 0; i < 40; i++) {
                assertEquals("+OK", client.reply());
            }
            assertEquals("\"b\"", client.ask("GET", "long"));
            while (!client.ask("GET", "short").equals("nil")) {
                Thread.onSpinWait();
            }
        }
    }

    @Test
    void commandsCanBeTyped() throws IOException {
        try (RespClient client = server.connect()) {
            client.raw(RespClient.latin("set typed \"two words\\x21\"\r\n\r\nget typed\nPING\r\n"));
            assertEquals("+OK", client.reply());
            assertEquals("\"two words!\"", client.reply());
            assertEquals("+PONG", client.reply());
            client.raw(RespClient.latin("get \"open\r\n"));
            assertEquals("-ERR Protocol error: unbalanced quotes in request", client.reply());
            assertTrue(client.isClosed());
        }
    }

    @Test
    void bytesMayArriveOneByOne() throws IOException {
        try (RespClient client = server.connect()) {
            for (byte each : RespClient.encoded("SET", "slow", "\r\n$1")) {
                client.raw(new byte[] {each});
            }
            assertEquals("+OK", client.reply());
            assertEquals("\"\r\n$1\"", client.ask("GET", "slow"));
        }
    }

    @Test
    void whatExceedsALimitIsRefused() throws IOException {
        try (RespClient client = server.connect();
                RespClient other = server.connect()) {
            String reply = client.ask("SET", "large", "x".repeat((4 << 20) + 1));
            assertTrue(reply.startsWith("-ERR a value has at most 4194304 bytes"), reply);
            reply = client.ask("SET", "", "x");
            assertTrue(reply.startsWith("-ERR a key has 1 to 64000 bytes"), reply);
            assertEquals("nil", client.ask("GET", ""));
            client.raw(RespClient.latin("*2\r\n$3\r\nGET\r\n$99999999\r\n"));
            reply = client.reply();
            assertTrue(reply.startsWith("-ERR Protocol error: invalid bulk length"), reply);
            assertTrue(client.isClosed());
            other.raw(RespClient.latin("*2000000\r\n"));
            reply = other.reply();
            assertTrue(reply.startsWith("-ERR Protocol error: invalid multibulk length"), reply);
            assertTrue(other.isClosed());
        }
    }

    @Test
    void refusesWebPages() throws IOException {
        try (RespClient client = server.connect()) {
            client.raw(RespClient.latin("POST / HTTP/1.1\r\nHost: x\r\n\r\nset from-a-page x\r\n"));
            assertTrue(client.isClosed());
        }
        try (RespClient client = server.connect()) {
            assertEquals("nil", client.ask("GET", "from-a-page"));
        }
    }

    @Test
    void aFailedCommandOfAPipelineHasItsOwnReply() throws IOException {
        try (RespClient client = server.connect()) {
            client.send("SET", "p", "x");
            client.send("INCR", "p");
            client.send("nothing");
            client.send("SET", "p", "1");
            client.send("INCR", "p");
            assertEquals("+OK", client.reply());
            assertEquals("-ERR value is not an integer or out of range", client.reply());
            assertTrue(client.reply().startsWith("-ERR unknown command 'nothing'"));
            assertEquals("+OK", client.reply());
            assertEquals(":2", client.reply());
        }
    }

    @Test
    void messagesReachSubscribersInBothVersions() throws IOException {
        try (RespClient old = server.connect();
                RespClient modern = server.connect();
                RespClient sender = server.connect()) {
            assertEquals("[\"subscribe\", \"news\", :1]", old.ask("SUBSCRIBE", "news"));
            assertTrue(old.ask("GET", "a").startsWith("-ERR Can't execute 'get': only (P|S)SUBSCRIBE"));
            assertEquals("[\"pong\", \"\"]", old.ask("PING"));
            assertTrue(modern.ask("HELLO", "3").startsWith("map [\"server\", \"redis\", \"version\""));
            assertEquals("push [\"psubscribe\", \"n?ws\", :1]", modern.ask("PSUBSCRIBE", "n?ws"));
            assertEquals("+OK", sender.ask("MULTI"));
            assertEquals("+QUEUED", sender.ask("PUBLISH", "news", "hello"));
            assertEquals("[:2]", sender.ask("EXEC"));
            assertEquals("[\"message\", \"news\", \"hello\"]", old.reply());
            assertEquals("push [\"pmessage\", \"n?ws\", \"news\", \"hello\"]", modern.reply());
            assertEquals("[\"unsubscribe\", \"news\", :0]", old.ask("UNSUBSCRIBE"));
            assertEquals("+PONG", old.ask("PING"));
        }
    }

    @Test
    void pipelinedWritesAreWrittenOnceAndInOrderBesideRefusedOnes() throws IOException {
        try (RespClient client = server.connect();
                RespClient other = server.connect()) {
            assertEquals("+OK", client.say("SET first 1"));
            for (int i = 0; i < Sample.size(3, 200); i++) {
                String key = "once" + i;
                other.send("SET", "brief-of-other", "1", "PX", "1");
                assertEquals(
                        "+OK +OK +OK +OK +OK",
                        client.say(
                                "SET brief 1 PX 1",
                                "SET " + key + " 1",
                                "SET " + key + " 2",
                                "PSETEX brief 1 2",
                                "SET " + key + " 3"));
                assertEquals("+OK", other.reply());
                assertEquals("1 2 3", history(client, key));
            }
        }
    }

    @Test
    void aRefusedCommandChangesNothing() throws IOException {
        try (RespClient client = server.connect()) {
            client.send("SET", "beside", "1");
            client.send("MSET", "half", "1", "other-half", "x".repeat((4 << 20) + 1));
            assertEquals("+OK", client.reply());
            assertTrue(client.reply().startsWith("-ERR a value has at most"));
            assertEquals("[\"1\", nil]", client.say("MGET beside half"));
        }
    }

    @Test
    void severalKeysChangeTogether() throws IOException {
        try (RespClient client = server.connect();
                RespClient other = server.connect()) {
            assertEquals("+OK +OK", client.say("SELECT 4", "MSET a 1 b 2 c 3 d 4 e 5 f 6"));
            assertEquals(
                    "[\"1\", \"6\", nil] :0 :1 +OK :1",
                    client.say("MGET a f g", "MSETNX g 7 f 0", "MSETNX g 7 h 8", "RENAME h i", "COPY i j DB 5"));
            assertEquals(
                    "+OK +OK +QUEUED +QUEUED +QUEUED +QUEUED +QUEUED [:2, :2, \"x\", :7, [\"2\", nil]]",
                    client.say(
                            "WATCH a b c d",
                            "MULTI",
                            "DEL e f h",
                            "INCR a",
                            "ECHO x",
                            "APPEND b 000000",
                            "MGET a e",
                            "EXEC"));
            assertEquals("+OK", client.say("WATCH a b c d"));
            assertEquals("+OK +OK +OK \"8\"", other.say("SELECT 4", "SET d 0", "SELECT 5", "GET j"));
            assertEquals("+OK +QUEUED nil \"2\" :6", client.say("MULTI", "SET a lost", "EXEC", "GET a", "DBSIZE"));
        }
    }

    @Test
    void aScanVisitsEveryKeyOnce() throws IOException {
        try (RespClient client = server.connect()) {
            List<String> keys = IntStream.range(10, 40).mapToObj(i -> "k" + i).toList();
            assertEquals(
                    "+OK +OK :1", client.say("SELECT 6", "MSET " + String.join(" v ", keys) + " v", "EXPIRE k10 5000"));
            List<String> found = new ArrayList<>();
            Set<Long> shards = new HashSet<>();
            long cursor = 0;
            do {
                String[] page = client.say("SCAN " + cursor + " COUNT 2").split("\\W+");
                cursor = Long.parseLong(page[1]);
                shards.add(cursor >> 47);
                found.addAll(List.of(page).subList(2, page.length));
            } while (cursor != 0);
            assertEquals(keys, found);
            assertEquals(settings().isEmpty(), shards.size() == 1, shards.toString());
            assertEquals("-ERR invalid cursor -ERR invalid cursor", client.say("SCAN 1", "SCAN " + (9L << 47)));
            assertTrue(client.say("INFO keyspace").matches("(?s).*\ndb6:keys=30,expires=1,avg_ttl=[45][0-9]{6}\r.*"));
        }
    }

    @Test
    void takesMoreKeysThanABatchHolds() throws IOException {
        try (RespClient client = server.connect()) {
            String keys = IntStream.range(0, 10_001).mapToObj(i -> "many" + i).collect(Collectors.joining(" "));
            assertTrue(client.say("MSET " + keys.replace(" ", " v ") + " v").startsWith("-ERR at most 10000 keys"));
            assertEquals(
                    "+OK :3 :0",
                    client.say("MSET many0 v many5000 v many10000 v", "DEL " + keys, "EXISTS many0 many10000"));
        }
    }

    @Test
    void aFarExpiryIsTheLatestThatTheLedgerHolds() throws IOException {
        try (RespClient client = server.connect()) {
            assertEquals(
                    "+OK :9007199254740 :1 \"v\" :9007199254740",
                    client.say(
                            "SET far v EX 9999999999",
                            "PEXPIRETIME far",
                            "PEXPIREAT far " + Long.MAX_VALUE,
                            "GETEX far EXAT 99999999999",
                            "PEXPIRETIME far"));
        }
    }

    @Test
    void decimalsAreExact() throws IOException {
        try (RespClient client = server.connect()) {
            assertEquals(
                    "\"1000000.1\" \"1000000.2\" \"0\" -ERR value is not a valid float",
                    client.say(
                            "INCRBYFLOAT sum 1000000.10",
                            "INCRBYFLOAT sum .1",
                            "INCRBYFLOAT sum -1.0000002e6",
                            "INCRBYFLOAT sum 1e999999999"));
        }
    }

    @Test
    @Tag("gate")
    void anErasureReachesTheCopiesThatExpireMade() throws IOException {
        String secret = "born-on-the-third-of-May";
        try (RespClient client = server.connect()) {
            client.say(
                    "SET person before EX 1000",
                    "SET person " + secret,
                    "EXPIRE person 1000",
                    "PERSIST person",
                    "GETEX person EX 2000",
                    "SET person after KEEPTTL");
            String[] revisions = client.say("BLOCKDB.HISTORY person").split("\"sequence\", :");
            String third = revisions[3].split(",")[0];
            assertEquals(
                    3,
                    client.say("BLOCKDB.HISTORY person FROM " + third + " COUNT 2")
                            .split("sequence")
                            .length);
            post(
                    "/api/v1/erase",
                    "{\"table\":\"redis\",\"key\":\"person\",\"reason\":\"asked\",\"sequence_number\":" + third + "}");
            assertEquals("before - - - - after", history(client, "person"));
            assertEquals(List.of(), Directories.filesWith(directory, secret));
        }
    }

    /** With three shards, some of the pairs are in one shard, and some in two. */
    @Test
    @Tag("gate")
    void anErasureNamesTheOtherKeyOfARename() throws IOException {
        try (RespClient client = server.connect()) {
            for (int i = 0; i < 4; i++) {
                client.say("SET from" + i + " moved", (i % 2 == 0 ? "RENAME" : "RENAMENX") + " from" + i + " to" + i);
                String answer = eraseAll("to" + i);
                assertTrue(answer.contains("\"warnings\":[\"the key 'from" + i + "' may have the value too"), answer);
                assertEquals("moved -", history(client, "from" + i));
            }
            for (int i = 0; i < 8; i++) {
                client.say("SET cart" + i + " moved", "MULTI", "RENAME cart" + i + " order" + i, "INCR sold", "EXEC");
                String answer = eraseAll("order" + i);
                assertTrue(answer.contains("the key 'cart" + i + "' may have the value too"), answer);
                assertFalse(answer.contains("'sold'"), answer);
            }
            client.say("SET original twice", "COPY original duplicate");
            String answer = eraseAll("original");
            assertTrue(answer.contains("\"warnings\":[\"the Redis commands COPY, "), answer);
            assertEquals("twice", history(client, "duplicate"));
        }
    }

    private String eraseAll(String key) throws IOException {
        return post(
                "/api/v1/erase/revisions",
                "{\"table\":\"redis\",\"key\":\"" + key + "\",\"reason\":\"17\",\"revisions\":\"all\"}");
    }

    @Test
    void watchNoticesAKeyThatCameAndWent() throws IOException {
        try (RespClient client = server.connect();
                RespClient other = server.connect()) {
            for (String queued : List.of("SET beside 1", "GET beside")) {
                other.say("SET fleeting 1", "DEL fleeting");
                client.say("WATCH fleeting");
                other.say("SET unwatched 1", "DEL fleeting");
                assertFalse(client.say("MULTI", queued, "EXEC").endsWith("nil"), "it has not changed");

                client.say("WATCH fleeting");
                other.say("SET fleeting 2", "DEL fleeting");
                assertEquals("+OK +QUEUED nil", client.say("MULTI", queued, "EXEC"));
            }
        }
    }

    @Test
    void noMessageFollowsTheEndOfItsSubscription() throws IOException {
        try (RespClient listener = server.connect();
                RespClient sender = server.connect()) {
            for (int round = 0; round < Sample.size(10, 1_000); round++) {
                assertEquals("[\"subscribe\", \"busy\", :1]", listener.say("SUBSCRIBE busy"));
                assertEquals(":1", sender.say("PUBLISH busy first"));
                sender.raw(RespClient.latin("PUBLISH busy more\r\n".repeat(50)));
                assertEquals("[\"message\", \"busy\", \"first\"]", listener.say("UNSUBSCRIBE"));
                while (!listener.reply().startsWith("[\"unsubscribe")) {
                    Thread.onSpinWait();
                }
                for (int i = 0; i < 50; i++) {
                    sender.reply();
                }
                assertEquals("+PONG", listener.say("PING"));
            }
        }
    }

    @Test
    void tellsAboutSubscriptions() throws IOException {
        try (RespClient listener = server.connect();
                RespClient client = server.connect()) {
            listener.say("SUBSCRIBE told:a", "SUBSCRIBE told:b", "PSUBSCRIBE told:*");
            assertEquals(
                    "[\"told:a\"] [\"told:b\", :1, \"told:c\", :0]",
                    client.say("PUBSUB CHANNELS told:[^b]", "PUBSUB NUMSUB told:b told:c"));
            assertNotEquals(":0", client.say("PUBSUB NUMPAT"));
            assertTrue(client.info("clients", "connected_clients") >= 2);
        }
    }
}
