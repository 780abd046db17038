package io.blockdb.server.redis;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The order of pipelined writes that wait or are refused, and pipelines that are sent before any reply is read. */
@Tag("gate")
class PipelineTest {
    private static RedisFixture server;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            db.createTable(RedisTables.of(1), TablePolicy.VERSIONED, false);
            db.createUniqueIndex(RedisTables.of(1), "numbers", "n", "");
            db.put(RedisTables.of(2), new byte[1], new byte[1]);
            db.createTable(RedisTables.of(3), TablePolicy.VERSIONED, false);
            db.setRule(RedisTables.of(3), "n > 0", "");
        }
        server = RedisFixture.start(directory, Map.of());
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    @Test
    void aWriteDoesNotOvertakeOneThatWaitsForALock() throws IOException {
        try (RespClient client = server.connect()) {
            assertEquals("+OK", client.say("SET locked 0"));
            String transaction = "/api/v1/tx/"
                    + server.http("POST", "/api/v1/tx", "{}").replaceAll("(?s).*\"tx_id\":\"([^\"]+).*", "$1");
            server.http("POST", transaction + "/get", "{\"table\":\"redis\",\"key\":\"locked\",\"for_update\":true}");
            client.raw(RespClient.latin("MSET locked 1 ordered 1\r\nSET ordered 2\r\nSET ordered 3\r\n"));
            while (!server.http("GET", "/cluster/locks", "").contains("a write")) {
                Thread.onSpinWait();
            }
            server.http("POST", transaction + "/commit", "{}");
            assertEquals("+OK+OK+OK", client.reply() + client.reply() + client.reply());
            assertEquals("1 2 3", RedisServerTest.history(client, "ordered"));
        }
    }

    /** There are more clients than selectors, so some share theirs with the client that waits. */
    @Test
    void aWriteThatWaitsForALockDelaysNoOtherClient() throws IOException {
        try (RespClient waiting = server.connect()) {
            assertEquals("+OK", waiting.say("SET held 0"));
            String transaction = "/api/v1/tx/"
                    + server.http("POST", "/api/v1/tx", "{}").replaceAll("(?s).*\"tx_id\":\"([^\"]+).*", "$1");
            server.http("POST", transaction + "/get", "{\"table\":\"redis\",\"key\":\"held\",\"for_update\":true}");
            waiting.send("SET", "held", "1");
            await("it waits", () -> server.http("GET", "/cluster/locks", "").contains("a write"));
            for (int i = 0; i < 2 * Runtime.getRuntime().availableProcessors(); i++) {
                try (RespClient other = server.connect()) {
                    assertEquals("+OK \"0\"", other.say("SET free" + i + " 1", "GET held"));
                }
            }
            server.http("POST", transaction + "/commit", "{}");
            assertEquals("+OK", waiting.reply());
            assertEquals("0 1", RedisServerTest.history(waiting, "held"));
        }
    }

    /** A batch that was prepared before its table became erasable is refused, while the batches behind it may pass. */
    @Test
    void aWriteDoesNotOvertakeOneWhoseTableIsAltered() throws IOException {
        int count = 90;
        try (RespClient client = server.connect()) {
            assertEquals("+OK +OK", client.say("SELECT 5", "SET first 0"));
            for (int round = 0; round < 60; round++) {
                String key = "k" + round;
                server.http("POST", "/api/v1/tables/redis-5", "{\"erasable\":false}");
                FutureTask<String> altered =
                        new FutureTask<>(() -> server.http("POST", "/api/v1/tables/redis-5", "{\"erasable\":true}"));
                new Thread(altered, "alter").start();
                for (int part = 0; !altered.isDone(); part++) {
                    assertWrittenInOrder(client, key + "-" + part, count);
                }
                assertDoesNotThrow(() -> altered.get());
            }
        }
    }

    /** Sets a key many times in one pipeline. Its history must be the acknowledged values, in their order. */
    private static void assertWrittenInOrder(RespClient client, String key, int count) throws IOException {
        StringBuilder commands = new StringBuilder();
        for (int i = 0; i < count; i++) {
            commands.append("SET " + key + " " + i + "\r\n");
        }
        client.raw(RespClient.latin(commands.toString()));
        StringJoiner acknowledged = new StringJoiner(" ");
        for (int i = 0; i < count; i++) {
            String reply = client.reply();
            if (reply.equals("+OK")) {
                acknowledged.add(String.valueOf(i));
            } else {
                assertTrue(reply.contains("has become erasable"), reply);
            }
        }
        assertEquals(acknowledged.toString(), RedisServerTest.history(client, key));
    }

    @Test
    void aUniqueIndexRefusesOnlyTheCommandThatBreaksIt() throws IOException {
        try (RespClient client = server.connect()) {
            assertEquals("+OK +OK", client.say("SELECT 1", "SET one {\"n\":1}"));
            String replies = client.say("SET k 1", "SET two {\"n\":1}", "SET k 2", "SET k 3");
            assertTrue(replies.matches("\\+OK -ERR [^+]*unique[^+]* \\+OK \\+OK"), replies);
            assertEquals("1 2 3", RedisServerTest.history(client, "k"));
        }
    }

    @Test
    void aUniqueIndexThatIsCreatedAfterTheFirstCommandIsNoticed() throws IOException {
        try (RespClient client = server.connect()) {
            assertEquals("+OK :0", client.say("SELECT 9", "DEL absent"));
            server.http(
                    "POST",
                    "/api/v1/indexes",
                    "{\"table\":\"redis-9\",\"name\":\"numbers\",\"fields\":\"n\",\"unique\":true}");
            assertEquals("+OK", client.say("SET one {\"n\":1}"));
            String replies = client.say("SET k 1", "SET two {\"n\":1}", "SET k 2", "SET k 3");
            assertTrue(replies.matches("\\+OK -ERR [^+]*unique[^+]* \\+OK \\+OK"), replies);
            assertEquals("1 2 3", RedisServerTest.history(client, "k"));
        }
    }

    @Test
    void aRuleRefusesOnlyTheCommandThatBreaksIt() throws IOException {
        try (RespClient client = server.connect()) {
            assertEquals("+OK +OK", client.say("SELECT 3", "SET one {\"n\":1}"));
            String replies = client.say("SET k {\"n\":1}", "SET two {\"n\":0}", "SET k {\"n\":2}", "APPEND k x");
            assertTrue(replies.matches("\\+OK -ERR [^+]*requires n > 0[^+]* \\+OK -ERR [^+]*JSON[^+]*"), replies);
            assertTrue(client.say("GET k").contains(":2}"));
        }
    }

    @Test
    void withoutImplicitTablesAWriteCreatesNone() throws IOException {
        server.http("POST", "/api/v1/implicit-tables", "{\"allowed\":false}");
        try (RespClient client = server.connect()) {
            assertTrue(client.say("SELECT 4", "SET k 1").startsWith("+OK -ERR table 'redis-4' was not created"));
            assertThrows(FileNotFoundException.class, () -> server.http("PUT", "/typo/key/k", "{\"value\":\"v\"}"));
            server.http("POST", "/api/v1/tables", "{\"name\":\"redis-4\",\"policy\":\"versioned\"}");
            assertEquals("+OK", client.say("SET k 1"));
        } finally {
            server.http("POST", "/api/v1/implicit-tables", "{\"allowed\":true}");
        }
    }

    @Test
    void aWriteOnceTableTakesNoWrites() throws IOException {
        try (RespClient client = server.connect()) {
            assertTrue(client.say("SELECT 2", "SET k 1").startsWith("+OK -ERR table 'redis-2' is write-once"));
        }
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aClientMaySendEverythingBeforeItReads() throws IOException {
        // Both directions exceed what the buffers of a connection hold.
        int count = 20_000;
        String text = "x".repeat(1_000);
        try (RespClient client = server.connect()) {
            client.raw(RespClient.latin(("ECHO " + text + "\r\n").repeat(count)));
            for (int i = 0; i < count; i++) {
                assertEquals('"' + text + '"', client.reply());
            }
            assertEquals("+PONG", client.say("PING"));
        }
    }
}
