package io.blockdb.server.feed;

import io.blockdb.raft.ShardService;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a shard that is down from taking all threads. After a call has found no replica, one call at a time looks for
 * one, and the others fail at once.
 */
final class ShardCircuitBreaker {
    private final ShardSources sources;
    /** By shard, why its last call has failed. */
    private final Map<Integer, String> down = new ConcurrentHashMap<>();

    private final Set<Integer> probed = ConcurrentHashMap.newKeySet();

    ShardCircuitBreaker(ShardSources sources) {
        this.sources = sources;
    }

    /** As {@link ShardSources#call}. */
    <R> R call(int shard, ShardService.Call<ShardSource, R> call) throws IOException {
        String reason = down.get(shard);
        if (reason != null && !probed.add(shard)) {
            throw new NotServedException(reason);
        }
        try {
            R result = sources.call(shard, call);
            down.remove(shard);
            return result;
        } catch (NotServedException e) {
            down.put(shard, String.valueOf(e.getMessage()));
            throw e;
        } finally {
            if (reason != null) {
                probed.remove(shard);
            }
        }
    }
}
