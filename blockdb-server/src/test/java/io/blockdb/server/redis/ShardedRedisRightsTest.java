package io.blockdb.server.redis;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** The same rights, on a member with three shards. */
@Tag("full")
class ShardedRedisRightsTest extends RedisRightsTest {
    @Override
    Map<String, String> settings() throws IOException {
        return RedisFixture.threeShards();
    }
}
