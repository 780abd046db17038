package io.blockdb.memory;

/**
 * A memory budget that many {@link Cache}s share. When it is full, a new entry evicts entries from any of those caches,
 * so a busy database takes over the memory of idle ones.
 *
 * <p>Threading: thread-safe. The pool's monitor guards every change to its caches, and is never held during I/O.
 */
public final class CachePool {
    /** The pool of all databases in this JVM. */
    public static final CachePool PROCESS = new CachePool(HeapBudget.PROCESS.cachePool());

    /** The entries of all caches of this pool, in eviction order. */
    final ClockQueue entries = new ClockQueue();

    final long bytesMax;

    /** Creates an empty pool with this limit in bytes. */
    public CachePool(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Returns the total bytes charged for the entries of all caches of this pool. */
    public synchronized long bytes() {
        return entries.bytes();
    }
}
