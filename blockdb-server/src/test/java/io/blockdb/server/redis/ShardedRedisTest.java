package io.blockdb.server.redis;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The same commands, on a member with three shards. */
@Tag("gate")
class ShardedRedisTest extends RedisServerTest {
    @Override
    Map<String, String> settings() throws IOException {
        return RedisFixture.threeShards();
    }

    @Test
    @Tag("full")
    @Override
    @SuppressWarnings("JUnitMethodInvoked") // Repeats inherited tests.
    void takesMoreKeysThanABatchHolds() throws IOException {
        super.takesMoreKeysThanABatchHolds();
    }

    @Test
    @Tag("full")
    @Override
    @SuppressWarnings("JUnitMethodInvoked") // Repeats inherited tests.
    void anErasureReachesTheCopiesThatExpireMade() throws IOException {
        super.anErasureReachesTheCopiesThatExpireMade();
    }
}
