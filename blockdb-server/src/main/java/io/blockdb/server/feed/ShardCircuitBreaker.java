package io.blockdb.server.feed;

import io.blockdb.raft.ShardService;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A per-shard circuit breaker that keeps an unavailable shard from tying up all threads. After a call has found no
 * replica, only one call at a time probes the shard, and the others fail immediately.
 */
final class ShardCircuitBreaker {
    private final ShardSources sources;
    /** The shards that are considered unavailable, each with the error message of its last call. */
    private final Map<Integer, String> down = new ConcurrentHashMap<>();

    private final Set<Integer> probed = ConcurrentHashMap.newKeySet();

    ShardCircuitBreaker(ShardSources sources) {
        this.sources = sources;
    }

    /**
     * Calls any replica of a shard like {@link ShardSources#call}, but fails immediately if the shard is unavailable
     * and another call is already probing it.
     */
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
