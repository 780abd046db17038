package io.blockdb.server.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SetArgs;
import io.lettuce.core.TransactionResult;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.protocol.ProtocolVersion;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.Response;
import redis.clients.jedis.Transaction;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.params.SetParams;
import redis.clients.jedis.resps.ScanResult;

/** Uses the server with Jedis and Lettuce, as they are. */
class JavaClientsTest {
    private static final long WAIT_SECONDS = 20;

    @TempDir
    private static Path directory;

    private static RedisFixture server;
    private static int prefixes;
    private String prefix;

    @BeforeAll
    static void start() throws Exception {
        server = RedisFixture.start(directory, Map.of());
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    @BeforeEach
    void choosePrefix() {
        prefix = "t" + ++prefixes + ":";
    }

    @ParameterizedTest
    @EnumSource(
            value = RedisProtocol.class,
            names = {"RESP2", "RESP3"})
    void jedisReadsAndWrites(RedisProtocol protocol) {
        try (Jedis jedis = jedis(protocol)) {
            assertEquals("PONG", jedis.ping());
            assertEquals("OK", jedis.set(prefix + "a", "1"));
            assertEquals(2, jedis.incr(prefix + "a"));
            assertNull(jedis.set(prefix + "a", "x", SetParams.setParams().nx()));
            long begin = System.nanoTime();
            assertEquals(
                    "2", jedis.setGet(prefix + "a", "y", SetParams.setParams().ex(100)));
            double ttl = (double) jedis.ttl(prefix + "a");
            assertEquals(100, ttl, 0.51 + (System.nanoTime() - begin) / 1e9, "rounded to whole seconds");
            assertEquals(java.util.Arrays.asList("y", null), jedis.mget(prefix + "a", prefix + "none"));
            assertEquals(1, jedis.del(prefix + "a", prefix + "none"));
            JedisDataException refused = assertThrows(JedisDataException.class, jedis::flushAll);
            assertTrue(refused.getMessage().contains("the ledger keeps every value"), refused.getMessage());
        }
    }

    @Test
    void jedisSendsPipelinesAndTransactions() {
        try (Jedis jedis = jedis(RedisProtocol.RESP3)) {
            Pipeline pipeline = jedis.pipelined();
            List<Response<String>> values = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                pipeline.set(prefix + i % 7, "" + i);
                if (i % 10 == 0) {
                    values.add(pipeline.get(prefix + i % 7));
                }
            }
            pipeline.sync();
            for (int i = 0; i < values.size(); i++) {
                assertEquals("" + 10 * i, values.get(i).get());
            }

            jedis.watch(prefix + "0");
            try (Transaction transaction = jedis.multi()) {
                transaction.incr(prefix + "n");
                Response<String> seen = transaction.get(prefix + "n");
                assertEquals(List.of(1L, "1"), transaction.exec());
                assertEquals("1", seen.get());
            }
            jedis.watch(prefix + "0");
            try (Jedis other = jedis(RedisProtocol.RESP2);
                    Transaction transaction = jedis.multi()) {
                other.set(prefix + "0", "changed");
                transaction.set(prefix + "0", "lost");
                assertNull(transaction.exec());
            }
            assertEquals("changed", jedis.get(prefix + "0"));
        }
    }

    @Test
    void jedisScansAllKeys() {
        try (Jedis jedis = jedis(RedisProtocol.RESP2)) {
            Set<String> expected = new java.util.TreeSet<>();
            for (int i = 0; i < 57; i++) {
                jedis.set(prefix + i, "x");
                expected.add(prefix + i);
            }
            Set<String> found = new java.util.TreeSet<>();
            ScanParams params = new ScanParams().match(prefix + "*").count(10);
            String cursor = ScanParams.SCAN_POINTER_START;
            do {
                ScanResult<String> page = jedis.scan(cursor, params);
                found.addAll(page.getResult());
                cursor = page.getCursor();
            } while (!cursor.equals(ScanParams.SCAN_POINTER_START));
            assertEquals(expected, found);
            assertEquals(expected, new java.util.TreeSet<>(jedis.keys(prefix + "*")));
        }
    }

    private static Jedis jedis(RedisProtocol protocol) {
        return new Jedis(
                new HostAndPort("127.0.0.1", server.port()),
                DefaultJedisClientConfig.builder()
                        .protocol(protocol)
                        .clientName("test")
                        .timeoutMillis((int) TimeUnit.SECONDS.toMillis(WAIT_SECONDS))
                        .build());
    }

    @ParameterizedTest
    @EnumSource(
            value = ProtocolVersion.class,
            names = {"RESP2", "RESP3"})
    @Tag("gate")
    void lettuceReadsWritesAndListens(ProtocolVersion protocol) throws Exception {
        RedisClient client = RedisClient.create(RedisURI.create("redis://127.0.0.1:" + server.port()));
        client.setOptions(ClientOptions.builder().protocolVersion(protocol).build());
        try (StatefulRedisConnection<String, String> connection = client.connect();
                StatefulRedisPubSubConnection<String, String> listening = client.connectPubSub()) {
            RedisCommands<String, String> commands = connection.sync();
            assertEquals("OK", commands.set(prefix + "a", "1", SetArgs.Builder.px(100_000)));
            assertTrue(commands.pttl(prefix + "a") > 50_000);
            assertTrue(commands.persist(prefix + "a"));
            assertEquals("1", commands.getdel(prefix + "a"));

            RedisAsyncCommands<String, String> async = connection.async();
            List<RedisFuture<Long>> sums = new ArrayList<>();
            for (int i = 0; i < 50; i++) {
                sums.add(async.incr(prefix + "n"));
            }
            for (int i = 0; i < 50; i++) {
                assertEquals(i + 1, sums.get(i).get(WAIT_SECONDS, TimeUnit.SECONDS));
            }
            commands.multi();
            commands.append(prefix + "n", "0");
            commands.get(prefix + "n");
            TransactionResult result = commands.exec();
            assertEquals("500", result.get(1));

            BlockingQueue<String> received = new LinkedBlockingQueue<>();
            listening.addListener(new RedisPubSubAdapter<>() {
                @Override
                public void message(String channel, String message) {
                    received.add(channel + " " + message);
                }

                @Override
                public void message(String pattern, String channel, String message) {
                    received.add(pattern + " " + channel + " " + message);
                }
            });
            listening.sync().subscribe(prefix + "news");
            assertEquals(1, commands.publish(prefix + "news", "first"));
            assertEquals(prefix + "news first", received.poll(WAIT_SECONDS, TimeUnit.SECONDS));
            listening.sync().unsubscribe(prefix + "news");
            listening.sync().psubscribe(prefix + "n*");
            assertEquals(1, commands.publish(prefix + "news", "second"));
            assertEquals(prefix + "n* " + prefix + "news second", received.poll(WAIT_SECONDS, TimeUnit.SECONDS));
        } finally {
            client.shutdown(0, WAIT_SECONDS, TimeUnit.SECONDS);
        }
    }
}
