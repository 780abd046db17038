package io.blockdb.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.ref.SoftReference;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A cache whose memory belongs to a {@link CachePool}. Each cache has its own map, so equal keys of different databases
 * never meet, nor do those of a directory that was reopened.
 *
 * <p>Two limits apply: that of the cache, and that of the pool. A put never waits for memory and always adds its entry,
 * after evicting others ({@link ClockQueue}). Any entry may therefore be gone at the next call.
 *
 * <p>Large entries are the most expensive to read again, so there are two exceptions. A cache may exceed its own limit
 * in bytes while it has at most {@value #ENTRIES_MIN} entries. And a value that is larger than a quarter of the pool is
 * charged only that quarter, and is softly referenced: the garbage collector frees it if the heap is short.
 *
 * <p>Threading: any thread. Reads take no lock.
 *
 * @param <K> the keys
 * @param <V> the values
 */
public sealed class Cache<K, V> implements AutoCloseable permits SortedCache {
    /** The heap of an entry besides its value: the entry, its two nodes, a boxed key and the node of the map. */
    public static final int ENTRY_BYTES = 160;

    private static final int ENTRIES_MIN = 8;

    private final CachePool pool;
    private final long bytesMax;
    private final int entriesMax;
    private final ConcurrentMap<K, Entry<K, V>> map;

    /** Guarded by the pool. */
    private final ClockQueue entries = new ClockQueue();

    @GuardedBy("pool")
    private boolean closed;

    static final class Entry<K, V> extends ClockQueue.Entry {
        private final Cache<K, V> cache;
        private final K key;
        private final @Nullable V value;

        /** Holds the value if {@link #value} is null. */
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

        /** The value, or null if the garbage collector has freed it. */
        private @Nullable V peek() {
            return oversized == null ? value : oversized.get();
        }

        /** As {@link #peek}, and records the use. */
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
     * @param bytesMax the most that it takes of the pool, including {@link #ENTRY_BYTES} for each entry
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
     * @param valueBytes the heap that the value keeps reachable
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

    /** Returns its memory to the pool for good: a reader that is still running can add nothing. */
    @Override
    public final void close() {
        synchronized (pool) {
            closed = true;
            clear();
        }
    }
}
