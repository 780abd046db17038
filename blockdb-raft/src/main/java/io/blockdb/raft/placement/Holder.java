package io.blockdb.raft.placement;

import java.io.IOException;
import java.util.List;

/** What members ask a server about its replicas. Each call can be repeated. */
public interface Holder {
    /** The state of all its replicas. */
    List<ReplicaStatus> replicas() throws IOException;

    /** Begins to copy a shard from its leader and to join its group. Returns at once. */
    void adopt(int shard, String leaderAddress) throws IOException;

    /** Finishes the requests of its replica, leaves the group of the shard, and deletes the replica. */
    void retire(int shard) throws IOException;

    /** Deletes its replica of a shard, if its group has committed that this server is no member. */
    void delete(int shard, String leaderAddress) throws IOException;

    /** Removes another server from the group of a shard. */
    void expel(int shard, String nodeId) throws IOException;

    /** Hands the lead of a shard to another member. */
    void handOver(int shard, String nodeId) throws IOException;

    /**
     * The transactions that are committed in its replica of a shard, and that another shard has lost.
     *
     * @param entries how many entries each shard has
     */
    List<String> brokenTransactions(int shard, List<Long> entries) throws IOException;

    /**
     * What its replica of a shard has of the first of some transactions, in their order. The caller asks again for the
     * rest.
     *
     * @param entries how many entries each shard has
     */
    List<TransactionRemains> remains(int shard, List<String> transactions, List<Long> entries) throws IOException;
}
