package io.blockdb.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.ref.SoftReference;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A cache that takes its memory from a shared {@link CachePool}. Each cache has its own map, so equal keys of different
 * databases, or of a directory that was reopened, never collide.
 *
 * <p>Two limits apply: that of the cache, and that of the pool. A put never waits for memory, and always adds its
 * entry, after evicting others ({@link ClockQueue}). Any entry may therefore be gone at the next call.
 *
 * <p>Large entries are the most expensive to read again, so they get two exceptions. A cache may exceed its own byte
 * limit while it has at most {@value #ENTRIES_MIN} entries. And a value that is larger than a quarter of the pool is
 * charged only that quarter, and is held by a soft reference, so that the garbage collector can free it under memory
 * pressure.
 *
 * <p>Threading: thread-safe. Reads take no lock.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public sealed class Cache<K, V> implements AutoCloseable permits SortedCache {
    /**
     * The heap overhead of an entry in bytes, without its value: the entry, its two queue nodes, a boxed key and the
     * map's node.
     */
    public static final int ENTRY_BYTES = 160;

    private static final int ENTRIES_MIN = 8;

    private final CachePool pool;
    private final long bytesMax;
    private final int entriesMax;
    private final ConcurrentMap<K, Entry<K, V>> map;

    /** This cache's entries in eviction order. Guarded by the pool's monitor. */
    private final ClockQueue entries = new ClockQueue();

    @GuardedBy("pool")
    private boolean closed;

    static final class Entry<K, V> extends ClockQueue.Entry {
        private final Cache<K, V> cache;
        private final K key;
        private final @Nullable V value;

        /**
         * The soft reference to a value that is too large to be charged in full; null if {@link #value} holds the
         * value.
         */
        private final @Nullable SoftReference<V> oversized;

        private final ClockQueue.Node inCache = new ClockQueue.Node(this);
        private final ClockQueue.Node inPool = new ClockQueue.Node(this);

        private Entry(Cache<K, V> cache, K key, V value, long bytes) {
            super(Math.min(bytes, cache.pool.bytesMax / 4));
            this.cache = cache;
            this.key = key;
            this.value = bytes == this.bytes ? value : null;
            this.oversized = bytes == this.bytes ? null : new SoftReference<>(value);
        }

        /** Returns the value without marking it as used, or null if the garbage collector has freed it. */
        private @Nullable V peek() {
            return oversized == null ? value : oversized.get();
        }

        /** Marks the entry as used and returns its value, or null if the garbage collector has freed it. */
        @Nullable
        V read() {
            if (!referenced) {
                referenced = true;
            }
            return peek();
        }

        @Override
        void evict() {
            cache.map.remove(key, this);
            cache.entries.remove(inCache);
            cache.pool.entries.remove(inPool);
        }
    }

    /**
     * Creates an empty cache, which its owner must close. A {@link CacheGroup} does that for the caches of a database.
     *
     * @param bytesMax the maximum that the cache takes from the pool, including {@link #ENTRY_BYTES} for each entry
     */
    public Cache(CachePool pool, long bytesMax) {
        this(pool, bytesMax, Integer.MAX_VALUE, new ConcurrentHashMap<>());
    }

    Cache(CachePool pool, long bytesMax, int entriesMax, ConcurrentMap<K, Entry<K, V>> map) {
        this.pool = pool;
        this.bytesMax = bytesMax;
        this.entriesMax = entriesMax;
        this.map = map;
    }

    /** The value of a key, or null if it is not cached. */
    public final @Nullable V get(K key) {
        Entry<K, V> entry = map.get(key);
        return entry == null ? null : entry.read();
    }

    /**
     * Adds or replaces the value of a key. Does nothing after {@link #close}.
     *
     * @param valueBytes the heap bytes that the value keeps reachable
     */
    public final void put(K key, V value, long valueBytes) {
        Entry<K, V> added = new Entry<>(this, key, value, valueBytes + ENTRY_BYTES);
        synchronized (pool) {
            if (closed) {
                return;
            }
            remove(key);
            while (entries.size() >= entriesMax
                    || (entries.size() >= ENTRIES_MIN && entries.bytes() + added.bytes > bytesMax)) {
                entries.evictOne();
            }
            while (pool.entries.bytes() + added.bytes > pool.bytesMax) {
                pool.entries.evictOne();
            }
            map.put(key, added);
            entries.add(added.inCache);
            pool.entries.add(added.inPool);
        }
    }

    /** Removes the value of a key, if it is cached. */
    public final void remove(K key) {
        synchronized (pool) {
            Entry<K, V> entry = map.get(key);
            if (entry != null) {
                entry.evict();
            }
        }
    }

    /** Removes the values that match. The predicate runs under the lock of the pool, so it must be quick. */
    public final void removeIf(Predicate<V> unwanted) {
        synchronized (pool) {
            for (Entry<K, V> entry : map.values()) {
                V value = entry.peek();
                if (value == null || unwanted.test(value)) {
                    entry.evict();
                }
            }
        }
    }

    /** Removes all values. */
    public final void clear() {
        removeIf(value -> true);
    }

    /**
     * Evicts all entries and ignores later puts, so that a reader that is still running cannot take memory from the
     * pool again.
     */
    @Override
    public final void close() {
        synchronized (pool) {
            closed = true;
            clear();
        }
    }
}
