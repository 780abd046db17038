package io.blockdb.raft.placement;

import java.util.List;

/**
 * What one shard still has of a cross-shard transaction that another shard has lost.
 *
 * @param writes the transaction's writes in this shard, as text for the operator. They omit the values, because no
 *     erasure would reach the report
 * @param losses the shards that have lost their share of the transaction, according to this shard's record of it
 */
public record TransactionRemains(State state, List<String> writes, List<Loss> losses) {
    /** How far two-phase commit has progressed in the shard. */
    public enum State {
        /** The shard has no record of the transaction, or has aborted it. */
        NONE,
        /**
         * The shard has prepared the transaction. It will commit if the home shard has the commit record, and abort
         * otherwise.
         */
        PREPARED,
        /** The shard is a participant, and has applied the transaction's writes. */
        WRITTEN,
        /** The shard is the transaction's home, and has the commit record. */
        DECIDED
    }

    /**
     * A shard that has lost its share of the transaction.
     *
     * @param writes how many writes the shard has lost; -1 for the home shard, whose count no other shard records
     */
    public record Loss(int shard, int writes) {}
}
