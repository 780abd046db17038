package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.raft.ShardService;
import java.io.IOException;

/**
 * The way to the shards, wherever they are.
 *
 * <p>Threading: any thread. Calls block.
 */
interface ShardSources {
    /** The number of shards. */
    int count();

    /** The ledger of a shard. */
    LedgerId ledger(int shard) throws IOException;

    /**
     * Calls some replica of a shard.
     *
     * @throws io.blockdb.service.NotServedException if none answers
     */
    <R> R call(int shard, ShardService.Call<ShardSource, R> call) throws IOException;
}
