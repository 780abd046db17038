package io.blockdb.server.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.io.Environment;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys expire by the clock, also after a block from the future. */
@Tag("gate")
class RedisClockTest {
    @Test
    void aBlockFromTheFutureMovesNoExpiry(@TempDir Path directory) throws IOException {
        Instant future = Instant.now().plus(Duration.ofDays(3));
        Options ahead = Options.defaults().withEnvironment(Environment.system().withCalendar(() -> future));
        BlockDb.open(directory, ahead).close();
        int port = Ports.reserve();
        ServerConfig config = ServerConfig.of(Map.of(
                "database.data_dir",
                directory.toString(),
                "server.port",
                "" + Ports.reserve(),
                "redis.port",
                "" + port));
        long tomorrow = Instant.now().plus(Duration.ofDays(1)).getEpochSecond();

        Server server = Server.start(config);
        try (server;
                RespClient client = RespClient.connect(port)) {
            assertEquals("+OK", client.say("SET dated 1 EXAT " + tomorrow));
            assertEquals(":" + tomorrow, client.say("EXPIRETIME dated"));

            assertEquals("+OK", client.say("SET lock 1 EX 3600"));
            long expiry = Long.parseLong(client.say("EXPIRETIME lock").substring(1));
            assertTrue(expiry > 0 && expiry < tomorrow, "it expires at " + expiry);
        }
    }
}
