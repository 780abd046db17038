package io.blockdb.server.feed;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.server.net.ChunkedBytes;

/**
 * The bytes of an event. All watchers that wait for the event share them, so that they take memory only once.
 *
 * <p>Threading: any thread. The bytes must not be changed.
 */
final class SharedEvent {
    /** Approximate memory for an element of a queue. */
    private static final int PLACE = 64;

    private final ChunkedBytes bytes;

    @GuardedBy("this")
    private int holders;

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

    /** Counts another queue that holds the event. Returns false if there is not enough memory. */
    synchronized boolean hold(FeedMemoryBudget room) {
        if (!room.tryAcquire(cost())) {
            return false;
        }
        holders++;
        return true;
    }

    /**
     * Counts another queue that holds the event, even if there is not enough memory. Only for the few bytes that end a
     * stream or begin an event.
     */
    synchronized void holdAnyway(FeedMemoryBudget room) {
        room.forceAcquire(cost());
        holders++;
    }

    /** Must be called when a queue no longer holds the event. */
    synchronized void release(FeedMemoryBudget room) {
        holders--;
        room.release(cost());
    }

    /** The memory that the next holder takes, or that the last one has released. */
    @GuardedBy("this")
    private int cost() {
        return PLACE + (holders == 0 ? bytes.length() : 0);
    }
}
