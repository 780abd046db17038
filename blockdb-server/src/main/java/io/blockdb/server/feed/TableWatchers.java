package io.blockdb.server.feed;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * An index of one table's watchers by key and key prefix. Matching an entry takes one hash lookup for its key, and one
 * for each distinct length of the watched prefixes, however many watchers there are.
 *
 * <p>Threading: not thread-safe. No watcher may be added or removed while {@link #match} runs.
 */
final class TableWatchers {
    private final Set<Watcher> whole = new LinkedHashSet<>();
    private final Map<WatchedKey, Set<Watcher>> byKey = new HashMap<>();
    private final Map<WatchedKey, Set<Watcher>> byPrefix = new HashMap<>();
    /** The number of distinct watched prefixes of each length. */
    private final TreeMap<Integer, Integer> prefixLengths = new TreeMap<>();
    /** The keys of {@link #prefixLengths} in ascending order, cached for fast iteration. */
    private int[] lengths = {};

    private final WatchedKey probe = new WatchedKey(new byte[0]);

    void add(Watcher watcher) {
        byte[] key = watcher.selection().key();
        byte[] prefix = watcher.selection().prefix();
        if (key != null) {
            byKey.computeIfAbsent(new WatchedKey(key), first -> new LinkedHashSet<>())
                    .add(watcher);
        } else if (prefix != null) {
            byPrefix.computeIfAbsent(new WatchedKey(prefix), first -> {
                        countLength(prefix.length, 1);
                        return new LinkedHashSet<>();
                    })
                    .add(watcher);
        } else {
            whole.add(watcher);
        }
    }

    void remove(Watcher watcher) {
        byte[] key = watcher.selection().key();
        byte[] prefix = watcher.selection().prefix();
        if (key != null) {
            remove(byKey, new WatchedKey(key), watcher);
        } else if (prefix != null) {
            if (remove(byPrefix, new WatchedKey(prefix), watcher)) {
                countLength(prefix.length, -1);
            }
        } else {
            whole.remove(watcher);
        }
    }

    /** Removes a watcher from the set for a key or prefix, and returns whether it was the last one in that set. */
    private static boolean remove(Map<WatchedKey, Set<Watcher>> map, WatchedKey bytes, Watcher watcher) {
        Set<Watcher> watchers = map.get(bytes);
        if (watchers == null || !watchers.remove(watcher) || !watchers.isEmpty()) {
            return false;
        }
        map.remove(bytes);
        return true;
    }

    private void countLength(int length, int difference) {
        int before = prefixLengths.size();
        prefixLengths.merge(length, difference, (had, more) -> had + more == 0 ? null : had + more);
        if (prefixLengths.size() != before) {
            lengths =
                    prefixLengths.keySet().stream().mapToInt(Integer::intValue).toArray();
        }
    }

    boolean isEmpty() {
        return whole.isEmpty() && byKey.isEmpty() && byPrefix.isEmpty();
    }

    /** Passes to {@code found} each watcher whose filter matches the key {@code array[from, from + length)}. */
    void match(byte[] array, int from, int length, Consumer<Watcher> found) {
        whole.forEach(found);
        if (!byKey.isEmpty()) {
            Set<Watcher> watchers = byKey.get(probe.set(array, from, length));
            if (watchers != null) {
                watchers.forEach(found);
            }
        }
        int hash = WatchedKey.SEED;
        int hashed = 0;
        for (int prefixLength : lengths) {
            if (prefixLength > length) {
                break;
            }
            for (; hashed < prefixLength; hashed++) {
                hash = WatchedKey.hash(hash, array[from + hashed]);
            }
            Set<Watcher> watchers = byPrefix.get(probe.set(array, from, prefixLength, hash));
            if (watchers != null) {
                watchers.forEach(found);
            }
        }
    }

    /** Adds all of this table's watchers to a collection. */
    void collect(Collection<Watcher> all) {
        all.addAll(whole);
        byKey.values().forEach(all::addAll);
        byPrefix.values().forEach(all::addAll);
    }

    @Override
    public String toString() {
        return whole.size() + " of all keys, " + byKey.size() + " keys, prefixes of lengths "
                + Arrays.toString(lengths);
    }
}
