package io.blockdb.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A set of caches in the {@linkplain CachePool#PROCESS process-wide pool} that are closed together, such as those of
 * one database. The group keeps a reference to each cache, so it is unsuitable for short-lived ones.
 *
 * <p>Threading: thread-safe.
 */
public final class CacheGroup implements AutoCloseable {
    @GuardedBy("this")
    private final List<Cache<?, ?>> caches = new ArrayList<>();

    @GuardedBy("this")
    private boolean closed;

    /** Creates an empty group. */
    public CacheGroup() {}

    /** Creates a cache that takes at most this many bytes of the pool. */
    public <K, V> Cache<K, V> newCache(long bytesMax) {
        return add(new Cache<>(CachePool.PROCESS, bytesMax));
    }

    /** Creates a cache whose own limit is a number of entries, at least 1. */
    public <K, V> Cache<K, V> newCacheOfEntries(int entriesMax) {
        return add(new Cache<K, V>(CachePool.PROCESS, Long.MAX_VALUE, entriesMax, new ConcurrentHashMap<>()));
    }

    /** Creates a {@link SortedCache} that takes at most this many bytes of the pool. */
    public <V> SortedCache<V> newSortedCache(long bytesMax) {
        return add(new SortedCache<>(CachePool.PROCESS, bytesMax));
    }

    private synchronized <C extends Cache<?, ?>> C add(C cache) {
        caches.add(cache);
        if (closed) {
            cache.close();
        }
        return cache;
    }

    /**
     * Closes all caches of the group, which returns their memory to the pool. Caches that are created later are closed
     * at once.
     */
    @Override
    public synchronized void close() {
        closed = true;
        caches.forEach(Cache::close);
    }
}
