package io.blockdb.server.feed;

import io.blockdb.service.MemoryBudget;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory for events that wait to be sent.
 *
 * <p>Threading: any thread.
 */
final class FeedMemoryBudget {
    private final long max;
    private final MemoryBudget.Account memory;
    private final AtomicLong taken = new AtomicLong();

    /** @param memory counts the same bytes against the budget of the whole server */
    FeedMemoryBudget(long max, MemoryBudget.Account memory) {
        this.max = max;
        this.memory = memory;
    }

    /** Takes this many bytes if they are available, or if nothing else is taken. */
    boolean tryAcquire(int bytes) {
        long before = taken.getAndAdd(bytes);
        if ((before + bytes <= max && memory.tryTake(bytes)) || before == 0) {
            return true;
        }
        taken.addAndGet(-bytes);
        return false;
    }

    /** Takes this many bytes even if they are not available. Only for a few bytes. */
    void forceAcquire(int bytes) {
        taken.addAndGet(bytes);
    }

    /** Releases bytes. */
    void release(long bytes) {
        taken.addAndGet(-bytes);
        memory.give(bytes);
    }

    /** Whether more than half is taken. */
    boolean isShort() {
        return taken.get() > max / 2;
    }

    long usedBytes() {
        return taken.get();
    }
}
