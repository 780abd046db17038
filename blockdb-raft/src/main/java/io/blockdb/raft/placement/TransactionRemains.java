package io.blockdb.raft.placement;

import java.util.List;

/**
 * What one shard has of a transaction that has lost a part.
 *
 * @param writes its writes there, as text for people. They name no value, because no erasure would reach it
 * @param losses the shards that lack what this one refers to
 */
public record TransactionRemains(State state, List<String> writes, List<Loss> losses) {
    /** How far the transaction has come in the shard. */
    public enum State {
        /** The shard knows nothing of it, or has given its part up. */
        NONE,
        /** The part is open. It is written if the home has the commit, and given up otherwise. */
        PREPARED,
        /** The part is written. */
        WRITTEN,
        /** The shard is the home, and has the commit. */
        DECIDED
    }

    /** @param writes how many the shard has lost; -1 for the home, because only that knew */
    public record Loss(int shard, int writes) {}
}
