package io.blockdb.locks;

/**
 * Describes a lock that a transaction holds or is waiting for.
 *
 * @param owner the transaction's name
 * @param age the transaction's position in start order; older transactions have lower values
 * @param target the locked key or range
 * @param mode whether the lock is shared or exclusive
 * @param waiting whether the transaction is still waiting for the lock
 */
public record LockInfo(String owner, long age, LockTarget target, LockMode mode, boolean waiting) {}
