package io.blockdb.server.feed;

import io.blockdb.service.MemoryBudget;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total memory of the change stream events that are buffered for sending.
 *
 * <p>Threading: thread-safe.
 */
final class FeedMemoryBudget {
    private final long max;
    private final MemoryBudget.Account memory;
    private final AtomicLong reserved = new AtomicLong();

    /** The part of {@link #reserved} that was granted although the server-wide budget had no room for it. */
    private final AtomicLong uncharged = new AtomicLong();

    /**
     * Creates a budget of {@code max} bytes.
     *
     * @param memory the account through which reservations are also charged to the server-wide budget
     */
    FeedMemoryBudget(long max, MemoryBudget.Account memory) {
        this.max = max;
        this.memory = memory;
    }

    /**
     * Reserves bytes if they are available, and returns whether it did. Always succeeds if nothing else is reserved, so
     * that an oversized event can still be sent.
     */
    boolean tryAcquire(int bytes) {
        long before = reserved.getAndAdd(bytes);
        if (before == 0) {
            chargeIfPossible(bytes);
            return true;
        }
        if (before + bytes <= max && memory.tryTake(bytes)) {
            return true;
        }
        reserved.addAndGet(-bytes);
        return false;
    }

    /** Reserves bytes even if that exceeds the budget. Use this only for small amounts. */
    void forceAcquire(int bytes) {
        reserved.addAndGet(bytes);
        chargeIfPossible(bytes);
    }

    private void chargeIfPossible(int bytes) {
        if (!memory.tryTake(bytes)) {
            uncharged.addAndGet(bytes);
        }
    }

    /** Returns reserved bytes to this budget and to the server-wide one as far as it was charged. */
    void release(long bytes) {
        reserved.addAndGet(-bytes);
        long neverCharged = Math.min(bytes, uncharged.getAndUpdate(now -> Math.max(0, now - bytes)));
        memory.give(bytes - neverCharged);
    }

    /** Returns whether more than half of the budget is reserved. */
    boolean isShort() {
        return reserved.get() > max / 2;
    }

    long usedBytes() {
        return reserved.get();
    }
}
