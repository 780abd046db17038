package io.blockdb.server.feed;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.server.net.ChunkedBytes;

/**
 * The encoded bytes of a change stream event, shared by all watchers that have it buffered. It is reference-counted, so
 * that the bytes are charged to the memory budget only once.
 *
 * <p>Threading: thread-safe. The bytes must not be modified.
 */
final class SharedEvent {
    /** The approximate overhead of one reference in a watcher's queue, in bytes. */
    private static final int REFERENCE_BYTES = 64;

    private final ChunkedBytes bytes;

    @GuardedBy("this")
    private int references;

    SharedEvent(byte[] bytes) {
        this(ChunkedBytes.of(bytes));
    }

    SharedEvent(ChunkedBytes bytes) {
        this.bytes = bytes;
    }

    ChunkedBytes.Stream stream() {
        return bytes.stream();
    }

    int length() {
        return bytes.length();
    }

    /**
     * Adds a reference from a watcher's queue, and charges it to the budget. Returns false, without adding it, if the
     * budget is exhausted.
     */
    synchronized boolean hold(FeedMemoryBudget budget) {
        if (!budget.tryAcquire(cost())) {
            return false;
        }
        references++;
        return true;
    }

    /**
     * Adds a reference even if that exceeds the budget. Use this only for small events: a stream's final message, or an
     * event's prefix.
     */
    synchronized void holdAnyway(FeedMemoryBudget budget) {
        budget.forceAcquire(cost());
        references++;
    }

    /**
     * Drops a reference, and returns its memory to the budget. Must be called when a queue no longer holds the event.
     */
    synchronized void release(FeedMemoryBudget budget) {
        references--;
        budget.release(cost());
    }

    /**
     * Returns the number of bytes to charge for adding a reference, or to refund after dropping one. Only the first and
     * last reference include the event's bytes.
     */
    @GuardedBy("this")
    private int cost() {
        return REFERENCE_BYTES + (references == 0 ? bytes.length() : 0);
    }
}
