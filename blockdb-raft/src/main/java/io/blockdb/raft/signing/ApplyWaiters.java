package io.blockdb.raft.signing;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Lets threads wait for a condition that becomes true as this member applies the Raft log.
 *
 * <p>Threading: thread-safe.
 */
public final class ApplyWaiters {
    private final Map<Thread, BooleanSupplier> waiting = new ConcurrentHashMap<>();

    /**
     * Blocks until a condition holds, the timeout expires, or the thread is interrupted. Returns whether the condition
     * holds.
     *
     * @param condition must not block, because the apply thread also evaluates it
     */
    public boolean await(BooleanSupplier condition, long millis) {
        Thread self = Thread.currentThread();
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        waiting.put(self, condition);
        try {
            while (!condition.getAsBoolean()) {
                long remainingNanos = end - System.nanoTime();
                if (remainingNanos <= 0 || self.isInterrupted()) {
                    return false;
                }
                LockSupport.parkNanos(remainingNanos);
            }
            return true;
        } finally {
            waiting.remove(self);
        }
    }

    /** Wakes the threads whose conditions now hold. */
    public void wake() {
        waiting.forEach((thread, condition) -> {
            if (condition.getAsBoolean()) {
                LockSupport.unpark(thread);
            }
        });
    }
}
