package io.blockdb.locks;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A lock that an owner holds or is waiting for. Guarded by the monitor of its {@link LockTable}. */
final class LockRequest {
    final LockOwner owner;
    final LockTarget target;
    final boolean exclusive;

    /**
     * The request's position in arrival order. Of two conflicting requests, the lower number goes first, unless the
     * other has {@linkplain #overtake overtaken} it.
     */
    final long number;

    /** The earlier requests that this one has overtaken in the queue, or null if there are none. */
    private @Nullable Set<LockRequest> overtaken;

    /** Whether a later request has overtaken this one in the queue. */
    boolean isOvertaken;

    /** The number of requests that block this request. The lock is granted when the number reaches 0. */
    int blockers;

    /**
     * The handle to complete when this request is granted, or null once the lock is held. It stays non-null for a
     * non-transactional write, which never holds a lock.
     */
    @Nullable
    LockWait wait;

    /** The previous request for an equal target, or null if there is none. */
    @Nullable
    LockRequest below;

    /** The previous request of the same owner, or null if there is none. */
    @Nullable
    LockRequest older;

    LockRequest(LockOwner owner, LockTarget target, boolean exclusive, long number) {
        this.owner = owner;
        this.target = target;
        this.exclusive = exclusive;
        this.number = number;
    }

    boolean isHeld() {
        return wait == null;
    }

    /**
     * Returns whether this is a held lock that makes another request of the same owner redundant, because it covers
     * that target in at least the same mode.
     */
    boolean includes(LockRequest other) {
        return owner == other.owner && isHeld() && (exclusive || !other.exclusive) && target.covers(other.target);
    }

    /**
     * Returns whether this request conflicts with another one. The caller must have checked that their targets overlap.
     */
    boolean conflictsWith(LockRequest other) {
        return owner != other.owner && (exclusive || other.exclusive);
    }

    /**
     * Returns whether another request has to wait for this one. The caller must have checked that their targets
     * overlap.
     */
    boolean blocks(LockRequest other) {
        return conflictsWith(other) && !other.isHeld() && (isHeld() || isBefore(other));
    }

    private boolean isBefore(LockRequest other) {
        return number < other.number ? !other.hasOvertaken(this) : hasOvertaken(other);
    }

    private boolean hasOvertaken(LockRequest other) {
        return overtaken != null && overtaken.contains(other);
    }

    boolean hasOvertaken() {
        return overtaken != null;
    }

    /** Moves this request ahead of an earlier one in the queue. */
    void overtake(LockRequest older) {
        if (overtaken == null) {
            overtaken = new HashSet<>();
        }
        overtaken.add(older);
        older.isOvertaken = true;
    }

    /**
     * Marks this request as granted. A held lock blocks all conflicting requests regardless of queue order, so the set
     * of overtaken requests is no longer needed.
     */
    void grant() {
        wait = null;
        overtaken = null;
    }
}
