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
 * The part of the memtables' memory that indexes of fields may take: a quarter, however many indexes there are. The
 * memtables of the keys are smaller by what is in use here.
 *
 * <p>Half of it is for the memtables of the indexes, in equal shares. The other half is for two large
 * {@link FieldIndexUpdate steps} with two buffers each: one of a unique index, because writes wait for it, and one of
 * another index.
 *
 * <p>Databases with one {@code Resources} share one instance. Any other database has its own, whose part of the quarter
 * is proportional to its number of indexes. So the limits change as indexes are opened and closed.
 *
 * <p>Threading: any thread.
 */
public final class FieldIndexMemory {
    private static final long BYTES_MIN = 1 << 20;
    private static final long WAIT_MILLIS = 100;

    /** How much work a wait of {@link #WAIT_MILLIS} counts as. */
    private static final int WAIT_WORK = 500;

    private final Totals totals;
    private final long ownMemtableMemory;
    private final AtomicLong used = new AtomicLong();
    private final AtomicInteger indexes = new AtomicInteger();
    private final Lock ofUnique = new ReentrantLock(true);
    private final Lock ofOthers = new ReentrantLock(true);

    /** The indexes of all databases that share one limit for memtables. */
    static final class Totals {
        /** By their owners. Each is called when an index is opened, which shrinks the shares of all others. */
        final Map<Object, Runnable> listeners = new ConcurrentHashMap<>();

        private final long memtableMemory;
        private final AtomicLong used = new AtomicLong();
        private final AtomicInteger indexes = new AtomicInteger();

        /** @param memtableMemory that limit, in bytes */
        Totals(long memtableMemory) {
            this.memtableMemory = memtableMemory;
        }

        /** Bytes in use. */
        long used() {
            return used.get();
        }
    }

    /** @param ownMemtableMemory bytes of all memtables of its databases, if there were no others */
    FieldIndexMemory(Totals totals, long ownMemtableMemory) {
        this.totals = totals;
        this.ownMemtableMemory = ownMemtableMemory;
    }

    private long bytesMax() {
        long part = totals.memtableMemory / Math.max(1, totals.indexes.get()) * Math.max(1, indexes.get());
        return Math.max(BYTES_MIN, Math.min(ownMemtableMemory, part) / 4);
    }

    /** Bytes in use. */
    long used() {
        return used.get();
    }

    /** Counts memtables that have grown or shrunk, and indexes that were opened or closed. */
    void count(long bytes, int opened) {
        used.addAndGet(bytes);
        totals.used.addAndGet(bytes);
        totals.indexes.addAndGet(opened);
        indexes.addAndGet(opened);
        if (opened > 0) {
            totals.listeners.values().forEach(Runnable::run);
        }
    }

    /** The size at which the memtable of an index is full. One share is left for those that wait to be flushed. */
    long share() {
        return bytesMax() / 2 / (indexes.get() + 1);
    }

    /** Whether full memtables must be flushed at once. */
    boolean isTight() {
        return used.get() > bytesMax() / 2;
    }

    /** Whether nothing more fits. Only a reader comes so far, because it cannot flush. */
    boolean isFull() {
        return used.get() >= bytesMax();
    }

    /** The size of one buffer of a step, and of an SSTable. */
    long bufferBytes() {
        return bytesMax() / 8;
    }

    /** Waits for the two buffers of a large step, each of this many bytes. */
    void takeBuffers(boolean unique, long bytes, IntConsumer work) {
        lock(unique ? ofUnique : ofOthers, work);
        count(2 * bytes, 0);
    }

    void returnBuffers(boolean unique, long bytes) {
        count(-2 * bytes, 0);
        (unique ? ofUnique : ofOthers).unlock();
    }

    /**
     * Takes a lock that is held for whole steps. An interrupted thread keeps its flag.
     *
     * @param work is called during the wait; an exception that it throws ends the wait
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
