package io.blockdb.raft.locks;

import io.blockdb.base.TableName;

/**
 * A message on a lock connection. The member that runs the transactions opens the connection and sends the requests,
 * which the other member handles in order. Replies can arrive in any order.
 */
public sealed interface LockMessage {
    /**
     * Requests an exclusive lock. The reply is {@link Granted} or {@link Deadlock}, unless the request is withdrawn.
     *
     * @param request a number that the sender never uses again
     * @param transaction the id of the transaction
     * @param ahead false to queue at the arbiter, true to enforce a lock that the arbiter has granted
     */
    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    record Lock(long request, String transaction, TableName table, byte[] key, boolean ahead) implements LockMessage {}

    /** Withdraws a lock request, unless it has been granted. There is no reply. */
    record Cancel(long request) implements LockMessage {}

    /** Releases all locks of a transaction, and withdraws its requests. There is no reply. */
    record Release(String transaction) implements LockMessage {}

    /** Renews the lease of the sender's locks. The reply is {@link Pong}. */
    record Ping() implements LockMessage {}

    /**
     * The reply that lets a lock request's transaction proceed.
     *
     * @param blocks the number of blocks of shard 0 that the replying member has applied
     */
    record Granted(long request, long blocks) implements LockMessage {}

    /**
     * The reply to a lock request that was rejected to break a deadlock.
     *
     * @param description names the transactions and keys of the cycle
     */
    record Deadlock(long request, String description) implements LockMessage {}

    /** The reply to a {@link Ping}. */
    record Pong() implements LockMessage {}
}
