package io.blockdb.locks;

import org.jspecify.annotations.Nullable;

/** A transaction, as seen by {@link LockTable}, which makes it and guards its state. */
public final class LockOwner {
    private final String name;
    private final long age;
    /** Whether this is a write without a transaction: it passes once it has all its locks, and never fails. */
    final boolean passing;

    /** The newest request; the others follow by {@link LockRequest#older}. */
    @Nullable
    LockRequest newest;

    /** How many requests there are, granted ones and others. */
    int requests;

    /** How many requests of this owner wait. */
    int waiting;

    /** How many times a request of others is blocked by one of this owner. */
    int blocking;

    boolean released;

    LockOwner(String name, long age, boolean passing) {
        this.name = name;
        this.age = age;
        this.passing = passing;
    }

    /** The name for messages and lists. */
    public String name() {
        return name;
    }

    /** The age: older transactions have lower ones. */
    public long age() {
        return age;
    }

    @Override
    public String toString() {
        return name;
    }
}
