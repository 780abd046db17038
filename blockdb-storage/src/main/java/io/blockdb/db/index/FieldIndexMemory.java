package io.blockdb.db.index;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntConsumer;

/**
 * The memory budget of the secondary indexes: a quarter of the memtable budget, however many indexes there are. The
 * memtables of the primary index shrink by the amount in use here.
 *
 * <p>Half of this budget is for the indexes' memtables, in equal shares. The other half is for two large
 * {@link FieldIndexUpdate updates} with two buffers each. One of the two is reserved for unique indexes, because writes
 * wait for their updates.
 *
 * <p>Databases with the same {@code Resources} share one instance. Any other database has its own instance, which gets
 * a part of the quarter in proportion to the database's number of indexes. So the limits change as indexes are opened
 * and closed.
 *
 * <p>Threading: thread-safe.
 */
public final class FieldIndexMemory {
    private static final long BYTES_MIN = 1 << 20;
    private static final long WAIT_MILLIS = 100;

    /**
     * The amount of work that is charged for each wait of {@link #WAIT_MILLIS}. One unit is the cost of adding one
     * index entry.
     */
    private static final int WAIT_WORK = 500;

    private final Totals totals;
    private final long ownMemtableMemory;
    private final AtomicLong used = new AtomicLong();
    private final AtomicInteger indexes = new AtomicInteger();
    private final Lock uniqueBuffersLock = new ReentrantLock(true);
    private final Lock otherBuffersLock = new ReentrantLock(true);

    /** The memory use and the number of the secondary indexes in all databases that share one memtable budget. */
    static final class Totals {
        /**
         * One listener per database, keyed by its owner. All are called when an index is opened, because that shrinks
         * the shares of the others.
         */
        final Map<Object, Runnable> listeners = new ConcurrentHashMap<>();

        private final long memtableMemory;
        private final AtomicLong used = new AtomicLong();
        private final AtomicInteger indexes = new AtomicInteger();

        /**
         * Creates the totals of one memtable budget.
         *
         * @param memtableMemory the size of that budget, in bytes
         */
        Totals(long memtableMemory) {
            this.memtableMemory = memtableMemory;
        }

        /** Returns the bytes that the secondary indexes of all these databases use. */
        long used() {
            return used.get();
        }
    }

    /**
     * Creates a budget for the secondary indexes of one or more databases.
     *
     * @param ownMemtableMemory the bytes that all memtables of these databases could take if the process had no other
     *     databases
     */
    FieldIndexMemory(Totals totals, long ownMemtableMemory) {
        this.totals = totals;
        this.ownMemtableMemory = ownMemtableMemory;
    }

    private long bytesMax() {
        long part = totals.memtableMemory / Math.max(1, totals.indexes.get()) * Math.max(1, indexes.get());
        return Math.max(BYTES_MIN, Math.min(ownMemtableMemory, part) / 4);
    }

    /** Returns the bytes that the indexes' memtables and update buffers use. */
    long used() {
        return used.get();
    }

    /** Adjusts the accounts by a change in memory use and in the number of open indexes. Both may be negative. */
    void count(long bytes, int opened) {
        used.addAndGet(bytes);
        totals.used.addAndGet(bytes);
        totals.indexes.addAndGet(opened);
        indexes.addAndGet(opened);
        if (opened > 0) {
            totals.listeners.values().forEach(Runnable::run);
        }
    }

    /**
     * Returns the size in bytes at which one index's memtable is full. One extra share is reserved for frozen
     * memtables.
     */
    long share() {
        return bytesMax() / 2 / (indexes.get() + 1);
    }

    /** Returns whether over half of the budget is in use, so that frozen memtables must be flushed at once. */
    boolean isTight() {
        return used.get() > bytesMax() / 2;
    }

    /** Returns whether the whole budget is in use. Only a read-only database gets that far, because it cannot flush. */
    boolean isFull() {
        return used.get() >= bytesMax();
    }

    /** Returns the size of one buffer of a large update. It also limits the size of a secondary index's SSTables. */
    long bufferBytes() {
        return bytesMax() / 8;
    }

    /**
     * Blocks until no other large update of the same kind (unique or not) is running, and then reserves two buffers of
     * {@code bytes} each.
     */
    void takeBuffers(boolean unique, long bytes, IntConsumer work) {
        lock(unique ? uniqueBuffersLock : otherBuffersLock, work);
        count(2 * bytes, 0);
    }

    void returnBuffers(boolean unique, long bytes) {
        count(-2 * bytes, 0);
        (unique ? uniqueBuffersLock : otherBuffersLock).unlock();
    }

    /**
     * Acquires a lock that other threads may hold for a whole index update. An interrupt does not end the wait, and the
     * interrupt flag is preserved.
     *
     * @param work is charged for the waiting time at intervals; an exception that it throws ends the wait
     */
    public static void lock(Lock lock, IntConsumer work) {
        boolean interrupted = false;
        try {
            for (; ; ) {
                try {
                    if (lock.tryLock(WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
                        return;
                    }
                    work.accept(WAIT_WORK);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
