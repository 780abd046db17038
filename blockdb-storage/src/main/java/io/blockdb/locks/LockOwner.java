package io.blockdb.locks;

import org.jspecify.annotations.Nullable;

/**
 * A transaction's identity and bookkeeping in a {@link LockTable}. The table creates it, and the table's monitor guards
 * its mutable fields.
 */
public final class LockOwner {
    private final String name;
    private final long age;
    /**
     * Whether this owner is a non-transactional write. It leaves the table as soon as nothing blocks it, and is never a
     * deadlock victim.
     */
    final boolean passing;

    /** The head of this owner's list of requests, linked by {@link LockRequest#older}, or null if it has none. */
    @Nullable
    LockRequest newest;

    /** The number of this owner's requests, both granted and waiting. */
    int requests;

    /** The number of this owner's requests that are waiting. */
    int waiting;

    /** The number of wait-for edges from other owners' requests to this owner's requests. */
    int blocking;

    boolean released;

    LockOwner(String name, long age, boolean passing) {
        this.name = name;
        this.age = age;
        this.passing = passing;
    }

    /** Returns the transaction's name, as shown in messages and lock listings. */
    public String name() {
        return name;
    }

    /** Returns the transaction's position in start order. Older transactions have lower values. */
    public long age() {
        return age;
    }

    @Override
    public String toString() {
        return name;
    }
}
