package io.blockdb.raft.placement;

import java.io.IOException;
import java.util.List;

/**
 * The RPC interface through which members query and manage the shard replicas that a server holds. Every call is safe
 * to repeat.
 */
public interface Holder {
    /** Returns the status of all replicas on this server. */
    List<ReplicaStatus> replicas() throws IOException;

    /** Starts copying a shard from its leader, and joining its Raft group. Returns without waiting for the copy. */
    void adopt(int shard, String leaderAddress) throws IOException;

    /**
     * Drains the requests of this server's replica of a shard, leaves the shard's Raft group, and deletes the replica.
     */
    void retire(int shard) throws IOException;

    /**
     * Deletes this server's replica of a shard, provided that the shard's leader confirms a committed configuration
     * without this server.
     */
    void delete(int shard, String leaderAddress) throws IOException;

    /** Removes another server from the Raft group of a shard. */
    void expel(int shard, String nodeId) throws IOException;

    /** Transfers the leadership of a shard to another member. */
    void handOver(int shard, String nodeId) throws IOException;

    /**
     * Returns the IDs of the cross-shard transactions that are committed in this server's replica of a shard, but lost
     * in another shard.
     *
     * @param entries the number of entries in each shard's ledger
     */
    List<String> brokenTransactions(int shard, List<Long> entries) throws IOException;

    /**
     * Returns what this server's replica of a shard has of each transaction, in order. The result may cover only a
     * prefix of the list, and the caller then requests the remainder.
     *
     * @param entries the number of entries in each shard's ledger
     */
    List<TransactionRemains> remains(int shard, List<String> transactions, List<Long> entries) throws IOException;
}
