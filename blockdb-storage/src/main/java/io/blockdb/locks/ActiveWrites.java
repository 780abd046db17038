package io.blockdb.locks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the non-transactional writes that are in flight on one member of a cluster.
 *
 * <p>Such a write holds no lock, so a transaction can lock its key while the write is being replicated. The transaction
 * would then read the old value and fail at commit. To prevent that, it takes the lock first and then calls
 * {@link #awaitEnd}. A write consults the lock table and registers itself in one critical section. So either the write
 * sees the lock, or the transaction sees the write.
 *
 * <p>Threading: thread-safe.
 */
public final class ActiveWrites {
    @GuardedBy("this")
    private final Set<Write> writes = new HashSet<>();

    /** A non-transactional write that is registered as in flight. */
    public final class Write {
        private final Supplier<List<LockTarget>> keys;
        private final @Nullable LockWait lockWait;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        private Write(Supplier<List<LockTarget>> keys, @Nullable LockWait lockWait) {
            this.keys = keys;
            this.lockWait = lockWait;
        }

        /** Returns this write's wait in the lock table, or null if none of its keys was locked. */
        public @Nullable LockWait lockWait() {
            return lockWait;
        }

        /** Unregisters the write, after it has been committed or has failed. */
        public void end() {
            synchronized (ActiveWrites.this) {
                writes.remove(this);
            }
            ended.complete(null);
        }

        private boolean isReplicating(LockTarget key) {
            return (lockWait == null || !lockWait.blocksWrite()) && keys.get().contains(key);
        }
    }

    /**
     * Registers a write. The caller must {@linkplain Write#end end} it.
     *
     * @param keys lists the keys of the write; called only when a transaction takes a lock
     * @param lockCheck returns the result of {@link LockTable#awaitUnlocked}, or null if the write need not wait. If it
     *     throws, nothing is registered
     */
    public synchronized Write begin(Supplier<List<LockTarget>> keys, Supplier<@Nullable LockWait> lockCheck) {
        Write write = new Write(keys, lockCheck.get());
        writes.add(write);
        return write;
    }

    /**
     * Returns a future that completes once the writes to a key that have already passed the lock table have ended. The
     * caller must hold the key's lock.
     */
    public CompletableFuture<Void> awaitEnd(LockTarget key) {
        List<Write> registered;
        synchronized (this) {
            registered = List.copyOf(writes);
        }
        return CompletableFuture.allOf(registered.stream()
                .filter(write -> write.isReplicating(key))
                .map(write -> write.ended)
                .toArray(CompletableFuture<?>[]::new));
    }
}
