package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.raft.ShardService;
import java.io.IOException;

/**
 * Routes the change stream's calls to a replica of each shard, on whichever member it is.
 *
 * <p>Threading: thread-safe. Calls block.
 */
interface ShardSources {
    /** Returns the number of shards in the database. */
    int count();

    /** Returns the id of a shard's ledger. */
    LedgerId ledger(int shard) throws IOException;

    /**
     * Runs a call on any available replica of a shard.
     *
     * @throws io.blockdb.service.NotServedException if no replica serves the call
     */
    <R> R call(int shard, ShardService.Call<ShardSource, R> call) throws IOException;
}
