package io.blockdb.raft.signing;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * The threads that wait until a member has applied more of the log.
 *
 * <p>Threading: any thread.
 */
public final class ApplyWaiters {
    private final Map<Thread, BooleanSupplier> waiting = new ConcurrentHashMap<>();

    /**
     * Waits until a condition holds, the time is over, or the thread is interrupted. Returns whether it holds.
     *
     * @param reached must not block, because the thread that applies the log also calls it
     */
    public boolean await(BooleanSupplier reached, long millis) {
        Thread self = Thread.currentThread();
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        waiting.put(self, reached);
        try {
            while (!reached.getAsBoolean()) {
                long left = end - System.nanoTime();
                if (left <= 0 || self.isInterrupted()) {
                    return false;
                }
                LockSupport.parkNanos(left);
            }
            return true;
        } finally {
            waiting.remove(self);
        }
    }

    /** Wakes the threads whose conditions hold now. */
    public void wake() {
        waiting.forEach((thread, reached) -> {
            if (reached.getAsBoolean()) {
                LockSupport.unpark(thread);
            }
        });
    }
}
