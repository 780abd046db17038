package io.blockdb.locks;

import java.util.concurrent.CompletableFuture;

/**
 * The interface through which one member's database uses the cluster's lock manager. A lock taken here is entered into
 * the lock table of every member, so that a write needs to consult only its own member's table.
 *
 * <p>Threading: thread-safe.
 */
public interface DistributedLocks {
    /** Returns this member's lock table, which also contains the locks of transactions on other members. */
    LockTable table();

    /** Returns the registry in which this member's non-transactional writes must be entered. */
    ActiveWrites writes();

    /**
     * Locks a key exclusively on all members that respond.
     *
     * @param owner belongs to {@link #table}, and has a name that is unique in the cluster
     * @return a future that completes with true once the lock is held and this member has applied the key's last write.
     *     It fails as {@link LockTable#lock} and {@link LockWait#future} do. The caller completes it with false to stop
     *     waiting
     */
    CompletableFuture<Boolean> lock(LockOwner owner, LockTarget key);

    /** Releases the locks of an owner on all members, including those that it has taken directly in {@link #table}. */
    void releaseAll(LockOwner owner);
}
