package io.blockdb.memory;

import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Cache} for values that each cover a range, such as the sequences of a block. The key is the start of the
 * range.
 *
 * @param <V> the values
 */
public final class SortedCache<V> extends Cache<Long, V> {
    private final ConcurrentNavigableMap<Long, Entry<Long, V>> sorted;

    /** Creates an empty cache that takes at most {@code bytesMax} of the pool, and that its owner must close. */
    public SortedCache(CachePool pool, long bytesMax) {
        this(pool, bytesMax, new ConcurrentSkipListMap<>());
    }

    private SortedCache(CachePool pool, long bytesMax, ConcurrentNavigableMap<Long, Entry<Long, V>> sorted) {
        super(pool, bytesMax, Integer.MAX_VALUE, sorted);
        this.sorted = sorted;
    }

    /**
     * Returns the value with the greatest key at or below {@code key}, or null if there is none. The caller must check
     * whether that value's range includes {@code key}.
     */
    public @Nullable V floor(long key) {
        Map.Entry<Long, Entry<Long, V>> floor = sorted.floorEntry(key);
        return floor == null ? null : floor.getValue().read();
    }

    /** Returns the smallest cached key above {@code key}, or {@link Long#MAX_VALUE} if there is none. */
    public long keyAbove(long key) {
        Long higher = sorted.higherKey(key);
        return higher == null ? Long.MAX_VALUE : higher;
    }
}
