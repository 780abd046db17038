package io.blockdb.db.index;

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
 * <p>Half of it is for the memtables of the indexes, in equal shares. The other half is for two large {@link FieldIndexUpdate
 * steps} with two buffers each: one of a unique index, because writes wait for it, and one of another index.
 *
 * <p>Threading: any thread.
 */
public final class FieldIndexMemory {
    private static final long BYTES_MIN = 1 << 20;
    private static final long WAIT_MILLIS = 100;

    /** How much work a wait of {@link #WAIT_MILLIS} counts as. */
    private static final int WAIT_WORK = 500;

    private final long bytesMax;
    private final AtomicLong used = new AtomicLong();
    private final AtomicInteger indexes = new AtomicInteger();
    private final Lock ofUnique = new ReentrantLock(true);
    private final Lock ofOthers = new ReentrantLock(true);

    /** @param memtableMemory bytes of all memtables together; at most a third of the heap counts */
    FieldIndexMemory(long memtableMemory) {
        this.bytesMax = Math.max(
                BYTES_MIN, Math.min(memtableMemory, Runtime.getRuntime().maxMemory() / 3) / 4);
    }

    /** Bytes in use. */
    long used() {
        return used.get();
    }

    /** Counts memtables that have grown or shrunk, and indexes that were opened or closed. */
    void count(long bytes, int opened) {
        used.addAndGet(bytes);
        indexes.addAndGet(opened);
    }

    /** The size at which the memtable of an index is full. One share is left for those that wait to be flushed. */
    long share() {
        return bytesMax / 2 / (indexes.get() + 1);
    }

    /** Whether full memtables must be flushed at once. */
    boolean isTight() {
        return used.get() > bytesMax / 2;
    }

    /** Whether nothing more fits. Only a reader comes so far, because it cannot flush. */
    boolean isFull() {
        return used.get() >= bytesMax;
    }

    /** The size of one buffer of a step, and of an SSTable. */
    long bufferBytes() {
        return bytesMax / 8;
    }

    /** Waits for the buffers of a large step. */
    void takeBuffers(boolean unique, IntConsumer work) {
        lock(unique ? ofUnique : ofOthers, work);
        used.addAndGet(2 * bufferBytes());
    }

    void returnBuffers(boolean unique) {
        used.addAndGet(-2 * bufferBytes());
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
