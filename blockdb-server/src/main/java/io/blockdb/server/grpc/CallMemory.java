package io.blockdb.server.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * Charges the memory of one gRPC call to the server's {@link MemoryBudget}. The first 16 KiB of each call are not
 * charged, because the limit on concurrent calls already bounds their total. Small calls therefore succeed even while
 * large ones exhaust the budget.
 *
 * <p>Threading: thread-safe.
 */
final class CallMemory {
    private static final int FREE_BYTES = 16 << 10;

    private final MemoryBudget budget;

    @GuardedBy("this")
    private MemoryBudget.@Nullable Account account;

    @GuardedBy("this")
    private long usedBytes;

    CallMemory(MemoryBudget budget) {
        this.budget = budget;
    }

    /**
     * Reserves {@code bytes} more bytes for the call.
     *
     * @throws StoreException if the memory budget cannot provide them
     */
    synchronized void acquire(long bytes) {
        long additionalBytes = chargedBytes(usedBytes + bytes) - chargedBytes(usedBytes);
        if (additionalBytes > 0) {
            account = account == null ? budget.forRequest() : account;
            account.take(additionalBytes, "this call");
        }
        usedBytes += bytes;
    }

    synchronized void release(long bytes) {
        if (account != null) {
            account.give(chargedBytes(usedBytes) - chargedBytes(usedBytes - bytes));
        }
        usedBytes -= bytes;
    }

    /**
     * Moves the call's reservation to the budget's share for long-lived client state, because the call may last
     * indefinitely.
     */
    synchronized void keep() {
        if (account != null) {
            MemoryBudget.Account kept = budget.forState();
            kept.take(account.held(), "watchers with long keys");
            account.close();
            account = kept;
        }
    }

    /**
     * Returns how many of a call's {@code bytes} are charged to the budget. The result is capped, so that a call of the
     * maximum size always fits if no other call holds memory.
     */
    private long chargedBytes(long bytes) {
        return Math.min(Math.max(0, bytes - FREE_BYTES), budget.largest());
    }

    /** Returns whether the call exceeds its free allowance, and so holds part of the memory budget. */
    synchronized boolean isCounted() {
        return usedBytes > FREE_BYTES;
    }

    synchronized long used() {
        return usedBytes;
    }
}
