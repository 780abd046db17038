package io.blockdb.server.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.Clocks;
import io.blockdb.db.Options;
import io.blockdb.db.Timings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.service.MemoryBudget;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The memory and the time that a client of Redis can take. */
class RedisLimitsTest {
    private static final int BUDGET = 16 << 20;
    private static final String NO_MEMORY = "-ERR the server has no memory left";
    private static final MemoryBudget MEMORY = new MemoryBudget(BUDGET);

    private static Node node;
    private static Metrics metrics;
    private static RedisServer server;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        ServerConfig config = ServerConfig.defaults();
        node = EmbeddedNode.start(
                directory,
                Options.defaults(),
                "only",
                "127.0.0.1:0",
                config.get(DatabaseSettings.DISK_WATERMARK),
                true);
        node.awaitOpen();
        metrics = new Metrics(node, new Timings(), new Warnings(), new NodeDuties(node), "0");
        server = listen("60s");
    }

    private static RedisServer listen(String requestTimeout) throws IOException {
        ServerConfig config =
                ServerConfig.of(Map.of("redis.port", "" + Ports.reserve(), "server.request_timeout", requestTimeout));
        CallerAuthenticator authenticator = new CallerAuthenticator(config, node, Clocks.calendar(), Clocks.calendar());
        return RedisServer.start(
                config, null, node, authenticator, MEMORY, metrics, "0", member -> new CompletableFuture<>());
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
        metrics.close();
        node.close();
    }

    @AfterEach
    @Timeout(20)
    void closedClientsGiveEverythingBack() {
        while (MEMORY.taken() != 0) {
            assertFalse(Thread.interrupted(), MEMORY.taken() + " bytes are still taken");
            Thread.onSpinWait();
        }
    }

    private static RespClient connect() throws IOException {
        return RespClient.connect(server.port());
    }

    @ParameterizedTest
    @ValueSource(strings = {"SUBSCRIBE", "PSUBSCRIBE", "WATCH", "GET"})
    @Tag("gate")
    void whatAClientKeepsIsLimited(String command) throws IOException {
        try (RespClient client = connect();
                RespClient other = connect()) {
            client.say(command.equals("GET") ? "MULTI" : "PING");
            String reply = "";
            for (int i = 0; i < BUDGET / 4 / 50_000 + 1 && !reply.startsWith("-"); i++) {
                reply = client.ask(command, i + "x".repeat(50_000));
            }
            assertTrue(reply.startsWith(NO_MEMORY), reply.substring(0, 7));
            assertEquals("+OK", other.ask("SET", "others", "x".repeat(1 << 20)));
            if (command.equals("GET")) {
                assertTrue(client.say("EXEC").startsWith("-EXECABORT"));
            }
        }
    }

    @Test
    @Tag("gate")
    void namesAreCounted() throws IOException {
        try (RespClient client = connect()) {
            assertEquals("+OK", client.ask("CLIENT", "SETINFO", "LIB-NAME", "n".repeat(BUDGET / 6)));
            assertTrue(client.ask("CLIENT", "SETNAME", "n".repeat(BUDGET / 6)).startsWith(NO_MEMORY));
            assertEquals("nil", client.say("CLIENT GETNAME"));
        }
    }

    @Test
    void aTransactionKeepsOnlyTheLastValueOfAKey() throws IOException {
        try (RespClient client = connect()) {
            client.ask("SET", "log", "x".repeat(1_000_000));
            client.say("MULTI");
            client.say(Collections.nCopies(40, "APPEND log y").toArray(String[]::new));
            assertTrue(client.say("EXEC").endsWith(":1000040]"));

            // A scan makes the transaction take each value, and it keeps them all.
            client.say("MULTI");
            for (int i = 0; i < 40; i++) {
                client.say("APPEND log y", "KEYS log");
            }
            assertTrue(client.say("EXEC").startsWith(NO_MEMORY));
            assertEquals(":1000040", client.say("STRLEN log"));
            assertTrue(client.say("MGET" + " log".repeat(40)).startsWith("-ERR there is not enough memory"));
        }
    }

    @Test
    void aHistoryIsCountedBeforeItIsRead() throws IOException {
        try (MemoryBudget.Account others = MEMORY.forRequest();
                RespClient client = connect()) {
            client.ask("SET", "past", "x".repeat(100_000));
            assertEquals("+PONG", client.say("PING"));
            others.take(BUDGET - 150_000, "other faces");
            assertTrue(client.say("BLOCKDB.HISTORY past").startsWith(NO_MEMORY + " for this history"));
        }
    }

    @Test
    void aCommandThatFindsNoMemoryEndsItsConnection() throws IOException {
        try (MemoryBudget.Account others = MEMORY.forRequest();
                RespClient client = connect()) {
            others.take(BUDGET, "other faces");
            assertEquals("+PONG", client.say("PING"));
            client.raw(RespClient.latin("*2\r\n$4\r\nECHO\r\n$9000\r\n" + "x".repeat(5_000)));
            assertTrue(client.reply().startsWith(NO_MEMORY));
            assertTrue(client.isClosed());
        }
    }

    @Test
    @Tag("gate")
    void aSlowPatternCostsItsSubscriberTheConnection() throws IOException {
        String channel = "a".repeat(60_000);
        try (RespClient slow = connect();
                RespClient usual = connect();
                RespClient sender = connect()) {
            slow.ask("PSUBSCRIBE", "*" + "a".repeat(30_000) + "b");
            usual.ask("PSUBSCRIBE", "*aaa");
            assertEquals(":1", sender.ask("PUBLISH", channel, "text"));
            assertTrue(usual.reply().endsWith("\"text\"]"));
            assertTrue(slow.isClosed());
            assertTrue(sender.ask("KEYS", "*".repeat(70_000)).startsWith("-ERR a pattern has at most"));
        }
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(strings = {"KEYS", "SCAN 0 COUNT 100 MATCH"})
    void aSlowPatternEndsAtTheDeadline(String command) throws IOException {
        try (RedisServer impatient = listen("2s");
                RespClient client = RespClient.connect(impatient.port())) {
            for (int i = 0; i < 100; i++) {
                client.ask("SET", "a".repeat(60_000) + i, "1");
            }
            assertTrue(client.say(command + " *" + "a".repeat(30_000) + "b").contains("server.request_timeout"));
        }
    }

    @Test
    void matchingAsksWhetherItMayGoOn() {
        Glob pattern = new Glob(RespClient.latin("*" + "a".repeat(30_000) + "b"));
        byte[] text = RespClient.latin("a".repeat(60_000));
        assertThrows(
                CommandException.class,
                () -> pattern.matches(text, steps -> {
                    assertTrue(steps < 10_000, steps + " steps at once");
                    throw CommandException.syntax();
                }));
    }
}
