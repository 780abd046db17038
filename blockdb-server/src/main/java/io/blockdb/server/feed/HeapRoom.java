package io.blockdb.server.feed;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory for events that wait to be sent.
 *
 * <p>Threading: any thread.
 */
final class HeapRoom {
    private final long max;
    private final AtomicLong taken = new AtomicLong();

    HeapRoom(long max) {
        this.max = max;
    }

    /** Takes this many bytes if they are available, or if nothing else is taken. */
    boolean take(int bytes) {
        for (; ; ) {
            long before = taken.get();
            if (before > 0 && before + bytes > max) {
                return false;
            }
            if (taken.compareAndSet(before, before + bytes)) {
                return true;
            }
        }
    }

    /** Takes this many bytes even if they are not available. Only for a few bytes. */
    void force(int bytes) {
        taken.addAndGet(bytes);
    }

    /** Releases bytes. */
    void give(long bytes) {
        taken.addAndGet(-bytes);
    }

    long taken() {
        return taken.get();
    }
}
