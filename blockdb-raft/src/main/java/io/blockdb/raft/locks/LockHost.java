package io.blockdb.raft.locks;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The services that {@link ClusterLocks} needs from its server. Members are identified by their Raft ids. No method
 * blocks.
 */
public interface LockHost {
    /** Returns this member's Raft id. */
    String self();

    /**
     * Returns all members, including this one: first the leader of shard 0, if one is known, and then the others
     * ordered by id.
     */
    List<String> members();

    /**
     * Opens a lock connection to another member, and returns the endpoint for sending requests.
     *
     * @param replies receives the member's replies, and is closed if the connection fails or ends. It is never called
     *     from the sending thread
     */
    LockEndpoint connect(String member, LockEndpoint replies);

    /** Returns the number of blocks of shard 0 that this member has applied. */
    long blocks();

    /**
     * Returns a future that completes once this member has applied everything that shard 0 had committed before the
     * call.
     */
    CompletableFuture<Void> awaitCurrent();
}
