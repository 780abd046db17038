package io.blockdb.server.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * Counts the memory of one call against the server's budget. A small amount is free, because the number of calls limits
 * that. So small calls get through while large ones use up the budget.
 *
 * <p>Threading: any thread.
 */
final class CallMemory {
    private static final int FREE = 16 << 10;

    private final MemoryBudget budget;

    @GuardedBy("this")
    private MemoryBudget.@Nullable Account account;

    @GuardedBy("this")
    private long used;

    CallMemory(MemoryBudget budget) {
        this.budget = budget;
    }

    /** @throws StoreException if the bytes are not available */
    synchronized void acquire(long bytes) {
        long missing = counted(used + bytes) - counted(used);
        if (missing > 0) {
            account = account == null ? budget.forRequest() : account;
            account.take(missing, "this call");
        }
        used += bytes;
    }

    synchronized void release(long bytes) {
        if (account != null) {
            account.give(counted(used) - counted(used - bytes));
        }
        used -= bytes;
    }

    /** Counts the bytes from now on as those that a client keeps, because the call may last for ever. */
    synchronized void keep() {
        if (account != null) {
            MemoryBudget.Account kept = budget.forState();
            kept.take(account.held(), "watchers with long keys");
            account.close();
            account = kept;
        }
    }

    /** One call of the largest size always fits if no other one takes memory. */
    private long counted(long bytes) {
        return Math.min(Math.max(0, bytes - FREE), budget.largest());
    }

    /** Whether the call takes any of the budget. */
    synchronized boolean isCounted() {
        return used > FREE;
    }

    synchronized long used() {
        return used;
    }
}
