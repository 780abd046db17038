package io.blockdb.server.redis;

import java.io.IOException;
import java.util.Map;

/** The same commands, on a member with three shards. */
class ShardedRedisTest extends RedisServerTest {
    @Override
    Map<String, String> settings() throws IOException {
        return RedisFixture.threeShards();
    }
}
