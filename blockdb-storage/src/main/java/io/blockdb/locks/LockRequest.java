package io.blockdb.locks;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A lock that an owner holds or waits for. Guarded by {@link LockTable}. */
final class LockRequest {
    final LockOwner owner;
    final LockTarget target;
    final boolean exclusive;

    /** Counts all requests. Of two in conflict, the older one is first, unless {@link #overtaken} has it. */
    final long number;

    /** Older requests that are behind this one nevertheless; null if there are none. */
    private @Nullable Set<LockRequest> overtaken;

    /** Whether there is a younger request that is before this one. */
    boolean isOvertaken;

    /** How many requests have to leave before this one is granted. */
    int blockers;

    /** Whom to tell when it is granted; null if it is held. A write without a transaction never holds a lock. */
    @Nullable
    LockWait wait;

    /** The next older request for an equal target. */
    @Nullable
    LockRequest below;

    /** The next older request of the same owner. */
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

    /** Whether the owner of this request needs no lock for another one of his. */
    boolean includes(LockRequest other) {
        return owner == other.owner && isHeld() && (exclusive || !other.exclusive) && target.covers(other.target);
    }

    /** Whether this request conflicts with another one whose target overlaps. */
    boolean conflictsWith(LockRequest other) {
        return owner != other.owner && (exclusive || other.exclusive);
    }

    /** Whether another request, whose target overlaps, has to wait for this one. */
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

    /** Changes the order of this request and an older one. */
    void overtake(LockRequest older) {
        if (overtaken == null) {
            overtaken = new HashSet<>();
        }
        overtaken.add(older);
        older.isOvertaken = true;
    }

    /** Grants the request. It blocks everybody then, so the order does not matter any more. */
    void grant() {
        wait = null;
        overtaken = null;
    }
}
