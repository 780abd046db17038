package io.blockdb.raft.locks;

import io.blockdb.locks.LockOwner;
import io.blockdb.locks.LockTarget;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A local transaction that has requested cluster-wide locks.
 *
 * <p>Threading: thread-safe.
 */
final class LockHolder {
    final LockOwner owner;

    /**
     * The keys whose locks the arbiter has granted to this transaction. They are sent again on each new connection to a
     * member.
     */
    final Set<LockTarget> keys = ConcurrentHashMap.newKeySet();

    /**
     * Whether the transaction has ended. It is set before the release is sent, and suppresses later lock requests,
     * because nothing would release their locks.
     */
    volatile boolean released;

    LockHolder(LockOwner owner) {
        this.owner = owner;
    }
}
