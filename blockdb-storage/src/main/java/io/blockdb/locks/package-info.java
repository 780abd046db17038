/**
 * In-memory locks, with which conflicting transactions wait for one another instead of failing at commit.
 *
 * <p>{@code LockTable} is the lock manager. Each transaction is a {@code LockOwner}, requests locks on keys or ranges
 * ({@code LockTarget}), and waits through a {@code LockWait}. {@code DeadlockDetector} finds cycles in the wait-for
 * graph. In a cluster, {@code DistributedLocks} enters each lock into every member's table, and {@code ActiveWrites}
 * tracks the non-transactional writes that a new lock must wait for.
 *
 * <p>Locks only order transactions. The conditions of a batch determine whether it commits, so a lost lock costs a
 * retry, never a wrong result. The package uses no files, clocks or threads.
 */
@NullMarked
package io.blockdb.locks;

import org.jspecify.annotations.NullMarked;
