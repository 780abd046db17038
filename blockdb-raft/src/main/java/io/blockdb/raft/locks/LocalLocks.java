package io.blockdb.raft.locks;

import io.blockdb.db.Transactions;
import io.blockdb.locks.ActiveWrites;
import io.blockdb.locks.LockMode;
import io.blockdb.locks.LockOwner;
import io.blockdb.locks.LockTable;
import io.blockdb.locks.LockTarget;
import io.blockdb.locks.LockWait;
import io.blockdb.service.Task;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Grants locks in this member's lock table, to local transactions and to those of other members.
 *
 * <p>Threading: thread-safe.
 */
final class LocalLocks {
    final LockTable table = Transactions.newLockTable();
    final ActiveWrites writes = new ActiveWrites();

    private final LongSupplier blocks;

    /** The remaining memory budget for other members' locks. */
    private final AtomicLong freeBytes;

    /**
     * Creates an empty lock table.
     *
     * @param blocks supplies the number of blocks of shard 0 that this member has applied
     */
    LocalLocks(LongSupplier blocks, long foreignBytesMax) {
        this.blocks = blocks;
        this.freeBytes = new AtomicLong(foreignBytesMax);
    }

    /**
     * Requests an exclusive lock on a key. An exception from the lock table is reported through the ticket's reply
     * instead of being thrown.
     *
     * @param ahead whether the request overtakes the queue. Its reply then also waits for the writes to the key that
     *     are in flight
     */
    LockTicket request(LockOwner owner, LockTarget key, boolean ahead) {
        LockWait wait;
        try {
            wait = ahead ? table.lockAhead(owner, key) : table.lock(owner, key, LockMode.EXCLUSIVE);
        } catch (RuntimeException e) {
            return new LockTicket(CompletableFuture.failedFuture(e), () -> {});
        }
        CompletableFuture<Void> held =
                ahead ? wait.future().thenCompose(granted -> writes.awaitEnd(key)) : wait.future();
        CompletableFuture<OptionalLong> reply = held.thenApply(granted -> OptionalLong.of(blocks()))
                .exceptionallyCompose(failure -> Task.cause(failure) instanceof CancellationException
                        ? CompletableFuture.completedFuture(OptionalLong.empty())
                        : CompletableFuture.failedFuture(failure));
        return new LockTicket(reply, wait::cancel);
    }

    long blocks() {
        return blocks.getAsLong();
    }

    /** Reserves memory for another member's lock. Returns false if the budget does not suffice. */
    boolean reserve(long bytes) {
        return freeBytes.getAndUpdate(free -> free < bytes ? free : free - bytes) >= bytes;
    }

    /** Releases memory that {@link #reserve} has reserved. */
    void free(long bytes) {
        freeBytes.addAndGet(bytes);
    }
}
