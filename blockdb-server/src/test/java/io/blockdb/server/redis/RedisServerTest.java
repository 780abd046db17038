package io.blockdb.server.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a ledger adds to the Redis protocol, and the bytes that clients send and get. */
class RedisServerTest {
    @TempDir
    private static Path directory;

    private static RedisFixture server;

    @BeforeAll
    static void start() throws IOException {
        server = RedisFixture.start(directory, Map.of());
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    private static String http(String path) throws IOException {
        try (InputStream in = URI.create("http://127.0.0.1:" + server.httpPort() + path)
                .toURL()
                .openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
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
    void aWriteDoesNotOvertakeOneThatWaitsForALock() throws Exception {
        try (RespClient client = server.connect()) {
            assertEquals("+OK", client.ask("SET", "locked", "0"));
            String transaction =
                    "/api/v1/tx/" + post("/api/v1/tx", "{}").replaceAll("(?s).*\"tx_id\":\"([^\"]+).*", "$1");
            post(transaction + "/get", "{\"table\":\"redis\",\"key\":\"locked\",\"for_update\":true}");

            client.raw(RespClient.latin("MSET locked 1 ordered 1\r\nSET ordered 2\r\nSET ordered 3\r\n"));
            while (!http("/cluster/locks").contains("a write")) {
                Thread.sleep(1);
            }
            post(transaction + "/commit", "{}");

            assertEquals("+OK+OK+OK", client.reply() + client.reply() + client.reply());
        }
        String history = http("/api/v1/history/ordered?table=redis");
        assertTrue(history.matches("(?s).*\"value\":\"1\".*\"value\":\"2\".*\"value\":\"3\".*"), history);
    }

    private static String post(String path, String json) throws IOException {
        URLConnection connection = URI.create("http://127.0.0.1:" + server.httpPort() + path)
                .toURL()
                .openConnection();
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", "application/json");
        connection.getOutputStream().write(json.getBytes(StandardCharsets.UTF_8));
        try (InputStream in = connection.getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void countersLoseNothing() {
        List<CompletableFuture<Void>> clients = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            clients.add(CompletableFuture.runAsync(() -> {
                try (RespClient client = server.connect()) {
                    for (int n = 0; n < 25; n++) {
                        client.send("INCR", "counter");
                        client.send("MULTI");
                        client.send("INCR", "counter");
                        client.send("EXEC");
                    }
                    for (int n = 0; n < 100; n++) {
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
            assertEquals("\"400\"", client.ask("GET", "counter"));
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
}
