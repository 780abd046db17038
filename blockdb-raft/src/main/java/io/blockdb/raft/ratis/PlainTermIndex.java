package io.blockdb.raft.ratis;

import java.lang.reflect.Method;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Ratis patch "plain term and index": a {@link TermIndex} that is a single object, and is not interned.
 *
 * <p>Ratis keeps a {@code TermIndex} for each log entry until the log is purged, so every young collection copies those
 * of all new entries. Ratis's own implementation memoises its protobuf form, and is interned in a map of weak
 * references. That makes up to seven objects for an entry, and the collector must also process each weak reference.
 * Ratis compares these objects only by value, so the interning serves no rule.
 *
 * <p>Instances that Ratis created before {@link #install} remain in use, so {@link #equals} and {@link #hashCode} must
 * agree with Ratis's.
 */
public final class PlainTermIndex implements TermIndex {
    private final long term;
    private final long index;

    private PlainTermIndex(long term, long index) {
        this.term = term;
        this.index = index;
    }

    /**
     * Makes {@link TermIndex#valueOf} return instances of this class, in the whole process. May be called repeatedly,
     * and while Ratis runs.
     */
    public static void install() {
        Method getCache = Reflection.method(TermIndex.Impl.class, "getCache");
        Object cache = Reflection.invoke(getCache, TermIndex.Impl.class);
        BiFunction<Long, Long, TermIndex> constructor = PlainTermIndex::new;
        Reflection.set(cache, "constructor", constructor);
        Reflection.set(
                cache, "map", new NonStoringMap<Long, ConcurrentMap<Long, TermIndex>>(new NonStoringMap<>(null)));
    }

    /** Replaces a level of Ratis's cache, which is a map by term of maps by index. It always stays empty. */
    @SuppressWarnings("serial") // Ratis never serialises its cache.
    private static final class NonStoringMap<K, V> extends ConcurrentHashMap<K, V> {
        /** The value for every key; null to compute a new value on each call. */
        private final @Nullable V constant;

        NonStoringMap(@Nullable V constant) {
            this.constant = constant;
        }

        @Override
        public V computeIfAbsent(K key, Function<? super K, ? extends V> function) {
            return constant != null ? constant : function.apply(key);
        }
    }

    @Override
    public long getTerm() {
        return term;
    }

    @Override
    public long getIndex() {
        return index;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TermIndex that && term == that.getTerm() && index == that.getIndex();
    }

    @Override
    public int hashCode() {
        return Long.hashCode(term) ^ Long.hashCode(index);
    }

    @Override
    public String toString() {
        return "(t:" + term + ", i:" + index + ")";
    }
}
